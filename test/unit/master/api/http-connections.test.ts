/** Compressed responses, invalid data on a connection, and the address of other nodes. */
import { connect } from "node:net";

import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { createHttpServer, type HttpServer } from "../../../../src/master/api/http/server.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { indexCreate } from "../../../support/state/commands.js";

const coordinationUrl = "http://search.example.org:9200";
let controlPlane: FakeControlPlane;
let server: HttpServer;
let port: number;

beforeEach(async () => {
  const clock = new VirtualClock();
  controlPlane = new FakeControlPlane(clock);
  const options = { host: "127.0.0.1", port: 0, coordinationUrl };
  server = createHttpServer(options, testDeps(controlPlane, clock));
  port = await server.bind();
});

afterEach(() => server.stop(0));

const urlOf = (path: string): string => `http://127.0.0.1:${String(port)}${path}`;

describe("a search request to a master", () => {
  it.each([
    ["GET", "/logs/_search", {}],
    ["POST", "/_search", { body: '{"query":{"match_all":{}}}' }],
  ])(
    "%s %s gets status 501 with the URL of the nodes that serve searches",
    async (method, path, init) => {
      const headers = { "content-type": "application/json" };
      const response = await fetch(urlOf(path), { method, headers, ...init });
      expect(response.status).toBe(501);
      expect(await response.json()).toMatchObject({
        error: {
          coordination_url: coordinationUrl,
          reason: expect.stringContaining(coordinationUrl) as string,
        },
      });
    },
  );
});

describe("the HTTP server", () => {
  it.each([
    ["follow a valid request", "GET /_cluster/health HTTP/1.1\r\nhost: a\r\n\r\n{}", "200 OK"],
    ["arrive instead of a request", "{}\r\n\r\n", "400 Bad Request"],
  ])(
    "closes the connection after one response if invalid bytes %s",
    async (_case, sent, status) => {
      const socket = connect(port, "127.0.0.1");
      socket.end(sent);
      const text = (await socket.toArray()).join("");
      expect(text).toMatch(new RegExp(`^HTTP/1.1 ${status}\r\n`));
      expect(text.toLowerCase().match(/^(?:http|connection: ).*/gm)).toEqual([
        `http/1.1 ${status.toLowerCase()}`,
        "connection: close",
      ]);
    },
  );
});

describe("content negotiation", () => {
  beforeEach(() => {
    for (let n = 0; n < 60; n += 1) {
      controlPlane.accept(indexCreate(`i${String(n)}`, { numberOfShards: 100 }));
    }
  });

  it.each([
    ["a large response is compressed with gzip", "/_cluster/health?level=shards", "gzip", "gzip"],
    [
      "the client's preferred compression is used",
      "/_cluster/health?level=shards",
      "gzip;q=0.5, deflate",
      "deflate",
    ],
    [
      "gzip is used if the client accepts any encoding",
      "/_cluster/health?level=indices",
      "*",
      "gzip",
    ],
    [
      "compression is off if the client accepts no supported encoding",
      "/_cluster/health?level=shards",
      "br, gzip;q=0",
      null,
    ],
    ["a small response is not compressed", "/_cluster/health", "gzip", null],
  ])("%s (Accept-Encoding: $2)", async (_case, path, accepted, coding) => {
    const plain = await fetch(urlOf(path), { headers: { "accept-encoding": "identity" } });
    const response = await fetch(urlOf(path), { headers: { "accept-encoding": accepted } });
    expect(response.headers.get("content-encoding")).toBe(coding);
    expect(await response.text()).toBe(await plain.text());
  });

  it("the Vary header includes Accept-Encoding even if the client accepts no compression", async () => {
    const headers = { "accept-encoding": "identity", origin: new URL(urlOf("/")).origin };
    const response = await fetch(urlOf("/_cluster/health?level=shards"), { headers });
    await response.text();
    expect(response.headers.get("vary")).toBe("Origin, Accept-Encoding");
  });

  // OpenSearch 2.19 reads only the text before the first semicolon, as one media type.
  it.each([
    ["application/yaml, application/json", "application/json"],
    ["text/html, application/yaml;q=0.9", "application/json"],
    ["application/yaml;q=0.5, application/json", "application/yaml"],
  ])(
    "ignores the preference order of the Accept header %j and returns %s, as OpenSearch does",
    async (accept, type) => {
      const response = await fetch(urlOf("/_cluster/health"), { headers: { accept } });
      await response.text();
      expect(response.headers.get("content-type")).toContain(type);
    },
  );
});
