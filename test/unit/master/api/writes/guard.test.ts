/**
 * Tests which callers may write over HTTP without credentials, and which web pages get an answer.
 */
import { request, type IncomingHttpHeaders } from "node:http";

import { afterEach, describe, expect, it, onTestFinished } from "vitest";

import { Admission } from "../../../../../src/master/api/admission.js";
import {
  defaultHttpAccess,
  type HttpAccessOptions,
} from "../../../../../src/master/api/http/access.js";
import { isFromThisHost, isOwnPage } from "../../../../../src/common/rest/origins.js";
import type { TokenVerdict } from "../../../../../src/common/security/access/tokens.js";
import { httpPermissions, allowsChanges } from "../../../../support/api/http-permissions.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

describe("the check that an HTTP request comes from localhost", () => {
  it.each([
    ["a loopback client with Host: localhost:9400", "127.0.0.1", "localhost:9400", true],
    ["a loopback client with Host: localhost", "127.0.0.1", "localhost", true],
    ["an IPv6 loopback client with Host: [::1]:9400", "::1", "[::1]:9400", true],
    ["an IPv6 loopback client with Host: [::1]", "::1", "[::1]", true],
    ["an IPv4-mapped loopback client", "::ffff:127.0.0.1", "127.0.0.1:9400", true],
    ["a remote client with Host: localhost:9400", "10.0.0.9", "localhost:9400", false],
    ["an IPv4-mapped remote client", "::ffff:10.0.0.9", "127.0.0.1:9400", false],
    [
      "a loopback client with a host name other than localhost",
      "127.0.0.1",
      "master-1:9400",
      false,
    ],
    ["a loopback client with Host: evil.example:9400", "127.0.0.1", "evil.example:9400", false],
    [
      "a loopback client with Host: localhost.evil.example",
      "127.0.0.1",
      "localhost.evil.example",
      false,
    ],
    [
      "a loopback client with Host: 127.0.0.1.evil.example:9400",
      "127.0.0.1",
      "127.0.0.1.evil.example:9400",
      false,
    ],
    ["a request without a Host header", "127.0.0.1", undefined, false],
    ["a client whose address is unknown", "", "localhost", false],
  ])("returns $3 for %s", (_case, peer, host, expected) => {
    expect(isFromThisHost({ peer, headers: { host } })).toBe(expected);
  });

  it("returns false if the request has an X-Forwarded-For header", () => {
    const headers = { host: "localhost:9400", "x-forwarded-for": "10.0.0.9" };
    expect(isFromThisHost({ peer: "127.0.0.1", headers })).toBe(false);
  });
});

describe("the same-origin check of an HTTP request", () => {
  it.each([
    ["Origin and Host are both localhost", "http://localhost:9400", "localhost:9400", true],
    ["Origin and Host are the same IPv4 address", "http://10.1.2.3:9400", "10.1.2.3:9400", true],
    ["Origin and Host are the same IPv6 address", "http://[fd00::1]:9400", "[fd00::1]:9400", true],
    [
      "Origin and Host are the same unqualified host name, such as master-1",
      "http://master-1:9400",
      "master-1:9400",
      true,
    ],
    [
      "Origin and Host name the master's advertised host, ignoring case",
      "https://M1.Example.org",
      "m1.example.org",
      true,
    ],
    [
      "Origin and Host name a domain other than the master's",
      "http://evil.example:9400",
      "evil.example:9400",
      false,
    ],
    [
      "Origin is a third-party domain and Host is localhost",
      "http://evil.example",
      "localhost:9400",
      false,
    ],
    ["Origin and Host have different ports", "http://localhost:8080", "localhost:9400", false],
    ['Origin is "null"', "null", "localhost:9400", false],
    ["the Host header is missing", "http://localhost:9400", undefined, false],
  ])("returns $3 if %s", (_case, origin, host, expected) => {
    expect(isOwnPage(origin, host, { advertiseHost: "m1.example.org" })).toBe(expected);
  });
});

interface Answer {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Sends a request with any `Host`, which fetch does not let one choose. */
function send(
  { port }: HttpHarness,
  what: string,
  headers: Record<string, string>,
): Promise<Answer> {
  const [method = "", path = ""] = what.split(" ");
  const to = { host: "127.0.0.1", port, method, path, headers, agent: false };
  return new Promise((resolve, reject) => {
    const sent = request(to, (response) => {
      let text = "";
      response.on("data", (chunk: Buffer) => (text += chunk.toString()));
      response.on("end", () => {
        resolve({ status: response.statusCode, headers: response.headers, text });
      });
    });
    sent.on("error", reject).end();
  });
}

describe("DNS rebinding protection of the HTTP port", () => {
  let http: HttpHarness | undefined;

  afterEach(async () => {
    await http?.stop();
    http = undefined;
  });

  async function start(openness: Partial<HttpAccessOptions> = {}): Promise<HttpHarness> {
    await http?.stop();
    http = new HttpHarness({ ...defaultHttpAccess, ...openness });
    await http.start();
    return http;
  }

  /** Asks a new server. */
  async function ask(
    what: string,
    headers: Record<string, string>,
    openness?: Partial<HttpAccessOptions>,
  ): Promise<Answer> {
    return send(await start(openness), what, headers);
  }

  const put = "PUT /a?wait_for_active_shards=0";
  const page = "https://tools.example.org";

  it("accepts write requests only from localhost, unless the option http_writes is set", async () => {
    expect((await ask(put, { host: "localhost" })).status).toBe(200);
    for (const host of ["master-1:9400", "evil.example"]) {
      const { status, text } = await ask(put, { host });
      expect([status, http?.controlPlane.state.indices.size]).toEqual([403, 0]);
      expect(text).toContain("set http_writes: true");
    }
    expect((await ask("GET /_cluster/health", { host: "master-1:9400" })).status).toBe(200);
    expect((await ask(put, { host: "master-1:9400" }, { takesWrites: true })).status).toBe(200);
  });

  it("rejects write requests from a third-party web page whose domain resolves to the master", async () => {
    const server = await start();
    const { state } = server.controlPlane;
    const origin = "http://evil.example:9400";
    const callers = [
      // The name of the page leads here by now, so that its browser sees no difference.
      [{ host: "evil.example:9400" }, "http_writes"],
      [{ host: "evil.example:9400", origin }, "http_cors_origins"],
      [{ host: "localhost:9400", origin }, "http_cors_origins"],
    ] as const;
    const changes = [...httpPermissions.keys()].filter((route) =>
      allowsChanges(httpPermissions.get(route)),
    );
    expect(changes.length).toBeGreaterThan(25);
    for (const route of changes) {
      for (const [headers, key] of callers) {
        const { status, text } = await send(server, route.replaceAll(/:\w+/g, "a"), headers);
        expect([route, status, text]).toEqual([route, 403, expect.stringContaining(key)]);
      }
    }
    expect(server.controlPlane.state).toBe(state);
  });

  it("answers a cross-origin request only if the option http_cors_origins lists its origin", async () => {
    const foreign = { host: "localhost", origin: "http://evil.example" };
    for (const what of [put, "GET /_cluster/health", "OPTIONS /a"]) {
      const { status, text } = await ask(what, foreign, { takesWrites: true });
      expect([status, text]).toEqual([403, expect.stringContaining("http_cors_origins")]);
    }
    const listed = { corsOrigins: [page] };
    const answer = await ask(put, { host: "localhost", origin: page }, listed);
    expect([answer.status, answer.headers["access-control-allow-origin"]]).toEqual([200, page]);
    const first = { "access-control-request-method": "PUT", origin: page, host: "localhost" };
    const asked = await ask("OPTIONS /a", first, listed);
    expect(asked.status).toBe(204);
    expect(asked.headers["access-control-allow-headers"]).toBe("Authorization, Content-Type");
    // A page may ask, but not for more than its visitor's host may.
    expect((await ask(put, { host: "evil.example", origin: page }, listed)).status).toBe(403);
  });
});

it("the master records the name and address of the client that sends an HTTP write request", async () => {
  const ann = { name: "ann", via: "token", roles: ["admin"] } as const;
  const tokenOf = (): TokenVerdict => ({ kind: "caller", caller: ann });
  const http = new HttpHarness(undefined, new Admission({ plainRoles: [], tokenOf }));
  await http.start();
  onTestFinished(() => http.stop());
  const headers = { authorization: "Bearer qm_ann" };
  await http.sendJson("PUT /a?wait_for_active_shards=0", undefined, headers);
  const origins = http.controlPlane.proposals.map(({ options }) => options.origin);
  expect(origins.at(-1)).toMatch(/^ann at 127\.0\.0\.1:\d+$/);
});
