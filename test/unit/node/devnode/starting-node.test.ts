/** A data node listens before it has read its files, so callers must retry their early calls. */
import { status } from "@grpc/grpc-js";
import { afterEach, expect, it } from "vitest";

import { createNodeServer, openPort } from "../../../../src/node/library/network/server.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { DocumentClient } from "../../../support/document-client.js";
import { FakeLog } from "../../../support/api/grpc-harness.js";

const ends: (() => void)[] = [];

afterEach(() => {
  for (const end of ends.splice(0).reverse()) end();
});

it("an unknown method gets UNAVAILABLE during startup, and UNIMPLEMENTED afterwards", async () => {
  const log = new FakeLog();
  const server = createNodeServer(log);
  const place = { bindAddr: "127.0.0.1", grpcPort: 0 };
  const port = await openPort(server, place, { security: undefined, log });
  const client = new DocumentClient(port.port);
  ends.push(() => {
    client.close();
    port.close(0);
    server.forceShutdown();
  });
  await expect(client.put("books", 0, "a")).rejects.toMatchObject({ code: status.UNAVAILABLE });
  const listDocuments = (_call: unknown, reply: (error: null, value: object) => void): void => {
    reply(null, { document_ids: ["b"] });
  };
  server.addService(wire.DocumentService.service, { ListDocuments: listDocuments });
  expect(await client.list("books", 0)).toEqual(["b"]);
  await expect(client.put("books", 0, "a")).rejects.toMatchObject({ code: status.UNIMPLEMENTED });
});
