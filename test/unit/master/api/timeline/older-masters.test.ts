/** Requests events from a master whose release lacks the method ListEvents. */
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";

import { GrpcMemberLink } from "../../../../../src/master/api/grpc/grpc-member-link.js";
import { systemClock } from "../../../../../src/common/host/system-clock.js";

it("fetching timeline events causes no error if the other master is too old to support the call", async () => {
  const server = new Server();
  const link = new GrpcMemberLink(systemClock, undefined);
  onTestFinished(() => {
    link.close();
    server.forceShutdown();
  });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  const request = { cursor: "", known_after_version: 0, known_until_version: 0 };
  await expect(link.events(`127.0.0.1:${String(port)}`, request, 10_000)).resolves.toBeUndefined();
});
