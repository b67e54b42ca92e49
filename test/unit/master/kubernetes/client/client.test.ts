/** The client against a small server of the test's own. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import {
  createServer as createPlainServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { KubeClient } from "../../../../../src/master/kubernetes/client/client.js";
import { podAccess } from "../../../../../src/master/kubernetes/client/credentials.js";
import type { KubeBody } from "../../../../../src/master/kubernetes/client/types.js";
import { systemClock } from "../../../../../src/common/host/system-clock.js";
import { newCertificate } from "../../../../support/security/tls/certificate-maker.js";
import {
  intermediateCa,
  masterCertificate,
} from "../../../../support/security/tls/master-files.js";

type Handler = (request: IncomingMessage, response: ServerResponse, body: string) => void;

let folder = "";
const closers: (() => void)[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "kube-client-"));
});

afterEach(() => {
  for (const close of closers.splice(0)) close();
  rmSync(folder, { recursive: true });
});

/** Reads the body, then lets `handler` answer. */
function reader(handler: Handler): RequestListener {
  return (request: IncomingMessage, response: ServerResponse): void => {
    let body = "";
    request.on("data", (part) => (body += String(part)));
    request.on("end", () => {
      handler(request, response, body);
    });
  };
}

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closers.push(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

async function plainClient(handler: Handler): Promise<KubeClient> {
  const port = await listen(createPlainServer(reader(handler)));
  const server = `http://127.0.0.1:${port}/prefix/`;
  const client = new KubeClient({ server, caFile: "", tokenFile: "" }, systemClock);
  closers.push(() => {
    client.close();
  });
  return client;
}

/** Collects the events of a watch until it ends. */
function record(
  client: KubeClient,
  path = "/things",
): { readonly told: string[]; readonly ended: Promise<number | string> } {
  const told: string[] = [];
  const name = (object: KubeBody): string => object.metadata?.name ?? "?";
  const ended = new Promise<number | string>((resolve) => {
    const onObject = (object: KubeBody, isDeleted: boolean): void => {
      told.push(isDeleted ? `-${name(object)}` : name(object));
    };
    client.watch(path, "7", { onObject, onEnd: resolve });
  });
  return { told, ended };
}

describe("a call to the Kubernetes API", () => {
  it("sends the given request and returns the server's answer", async () => {
    const client = await plainClient((request, response, body) => {
      const { method, url, headers } = request;
      const said = { message: `${method} ${url} ${headers["content-type"]} ${body}` };
      response.writeHead(429, { "retry-after": "3", date: "Sun, 20 Dec 2026 07:00:00 GMT" });
      response.end(JSON.stringify(said));
    });
    const answer = await client.call("PATCH", "/a/b", { body: { c: 1 }, timeoutMs: 5000 });
    expect(answer).toEqual({
      status: 429,
      body: { message: 'PATCH /prefix/a/b application/merge-patch+json {"c":1}' },
      retryAfterMs: 3000,
      dateMs: Date.UTC(2026, 11, 20, 7),
    });
  });

  it("is sent at once if it is marked as urgent, even if other calls use all connections", async () => {
    const paths: string[] = [];
    const client = await plainClient((request, response) => {
      paths.push(request.url ?? "");
      if (request.url === "/prefix/lease") response.end("{}");
    });
    const options = { timeoutMs: 500 };
    const others = Array.from({ length: 20 }, () => client.call("GET", "/log", options));
    const answer = await client.call("PUT", "/lease", { ...options, isUrgent: true });
    expect(answer.status).toBe(200);
    expect(paths.length).toBeLessThan(others.length);
    await Promise.allSettled(others);
  });

  it("returns the text of a proxy's non-JSON response as the error message", async () => {
    const client = await plainClient((_, response) => response.writeHead(502).end("<p>Bad"));
    const { status, body } = await client.call("GET", "/a", { timeoutMs: 5000 });
    expect([status, body]).toEqual([502, { message: "<p>Bad" }]);
  });

  it.each<[string, Handler, number, RegExp]>([
    ["the request times out", () => undefined, 30, /no response to GET \/a in 30 ms/],
    ["the connection breaks", (_, response) => response.destroy(), 5000, /did not respond/],
    ["a 200 body is not JSON", (_, response) => response.end("hello"), 5000, /not a JSON object/],
    [
      "the response is truncated",
      (_, response) => {
        response.writeHead(200, { "content-length": "100" });
        response.write("{", () => response.destroy());
      },
      5000,
      /did not respond/,
    ],
  ])("throws when %s", async (_, handler, timeoutMs, message) => {
    const client = await plainClient(handler);
    const call = client.call("GET", "/a", { timeoutMs });
    await expect(call).rejects.toMatchObject({ code: "no_leader" });
    await expect(call).rejects.toThrow(message);
  });
});

describe("the Kubernetes client's authentication", () => {
  it("verifies the server certificate, and reads the token file again after a 401", async () => {
    const { key, cert } = newCertificate({ name: "test" });
    const handler = reader((request, response) => {
      const isValid = request.headers.authorization === "Bearer second";
      response.writeHead(isValid ? 200 : 401).end("{}");
    });
    const port = await listen(createServer({ key, cert }, handler));
    writeFileSync(join(folder, "ca.crt"), cert);
    writeFileSync(join(folder, "token"), "first\n");
    const access = podAccess({ host: "127.0.0.1", port: String(port), folder });
    const client = new KubeClient(access, systemClock);
    closers.push(() => {
      client.close();
    });
    expect((await client.call("GET", "/", { timeoutMs: 5000 })).status).toBe(401);
    writeFileSync(join(folder, "token"), "second\n");
    expect((await client.call("GET", "/", { timeoutMs: 5000 })).status).toBe(200);

    const stranger = new KubeClient({ ...access, caFile: "" }, systemClock);
    closers.push(() => {
      stranger.close();
    });
    await expect(stranger.call("GET", "/", { timeoutMs: 5000 })).rejects.toThrow(/certificate/);
  });

  it("fails with the path of the CA file if that file is missing", async () => {
    const access = podAccess({ host: "::1", port: "", folder: join(folder, "none") });
    expect(access.server).toBe("https://[::1]:443");
    const client = new KubeClient(access, systemClock);
    const call = client.call("GET", "/", { timeoutMs: 5000 });
    await expect(call).rejects.toThrow(/none\/ca\.crt: there is no such file/);
    await expect(record(client).ended).resolves.toMatch(/none\/ca\.crt/);
  });

  it("trusts an intermediate CA in the CA file without its root CA", async () => {
    const { cert, key } = masterCertificate({ issuer: intermediateCa });
    const answer: RequestListener = (_, response) => response.end("{}");
    const port = await listen(createServer({ cert, key }, answer));
    const caFile = join(folder, "ca.crt");
    writeFileSync(caFile, intermediateCa.cert);
    const access = { server: `https://127.0.0.1:${port}`, caFile, tokenFile: "" };
    const client = new KubeClient(access, systemClock);
    closers.push(() => {
      client.close();
    });
    expect(await client.call("GET", "/", { timeoutMs: 5000 })).toMatchObject({ status: 200 });
  });

  it("never sends the token without TLS", async () => {
    writeFileSync(join(folder, "token"), "secret");
    const port = await listen(
      createPlainServer((request, response) => {
        response.end(JSON.stringify({ message: request.headers.authorization ?? "none" }));
      }),
    );
    const access = { server: `http://127.0.0.1:${port}`, tokenFile: join(folder, "token") };
    const client = new KubeClient({ ...access, caFile: "" }, systemClock);
    closers.push(() => {
      client.close();
    });
    const { body } = await client.call("GET", "/", { timeoutMs: 5000 });
    expect(body.message).toBe("none");
  });
});

describe("a watch", () => {
  const event = (type: string, object: object): string => `${JSON.stringify({ type, object })}\n`;
  const named = (type: string, name: string): string => event(type, { metadata: { name } });

  it("delivers objects in order, even across chunk boundaries, and skips bookmarks", async () => {
    let asked = "";
    const client = await plainClient((request, response) => {
      asked = request.url ?? "";
      const text =
        named("ADDED", "é") + named("BOOKMARK", "b") + named("DELETED", "é") + named("ADDED", "c");
      const bytes = Buffer.from(text);
      const middle = bytes.indexOf("é") + 1;
      response.write(bytes.subarray(0, middle), () => response.end(bytes.subarray(middle)));
    });
    const { told, ended } = record(client, "/things?labelSelector=a");
    expect(await ended).toBe("closed by the server");
    expect(told).toEqual(["é", "-é", "c"]);
    expect(asked).toMatch(/^\/prefix\/things\?labelSelector=a&watch=1&.*&resourceVersion=7$/);
  });

  it.each<[string, Handler, number | string]>([
    ["the server responds with 403", (_, response) => response.writeHead(403).end("{}"), 403],
    [
      "the resourceVersion has expired (410)",
      (_, response) => response.end(event("ERROR", { code: 410 }) + named("ADDED", "late")),
      410,
    ],
    ["an event is malformed", (_, response) => response.end("oops\n"), "an event cannot be read"],
  ])("ends and reports the cause if %s", async (_, handler, reason) => {
    const { told, ended } = record(await plainClient(handler));
    expect(await ended).toBe(reason);
    expect(told).toEqual([]);
  });

  it.each<[string, Handler]>([
    ["a header", (_, response) => response.writeHead(429, { "retry-after": "3" }).end("{}")],
    [
      "an event",
      (_, response) => {
        response.end(event("ERROR", { code: 429, details: { retryAfterSeconds: 3 } }));
      },
    ],
  ])("reports the Retry-After time if the server sends it in %s", async (_, handler) => {
    const client = await plainClient(handler);
    const end = await new Promise((resolve) => {
      const onEnd = (...why: unknown[]): void => {
        resolve(why);
      };
      client.watch("/things", "7", { onObject: () => undefined, onEnd });
    });
    expect(end).toEqual([429, 3000]);
  });

  it("ends when the client is closed", async () => {
    const client = await plainClient(() => undefined);
    const { ended } = record(client);
    client.close();
    expect(await ended).toBe("stopped");
  });
});
