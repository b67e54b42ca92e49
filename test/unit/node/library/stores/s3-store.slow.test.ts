import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";

import { S3Store } from "../../../../../src/node/library/stores/s3-store.js";
import type { S3ClientOptions } from "../../../../../src/node/library/stores/store-options.js";
import { sealedStore } from "../../../../../src/common/repository/sealing.js";
import {
  content,
  keysOf,
  openStores,
  signal,
} from "../../../../support/repository/store-contract.js";
import { scratchDirectory } from "../../../../support/storage/scratch.js";
import { NoResponseError } from "../../../../../src/common/repository/object-store.js";

const location = { type: "s3", client: "default", bucket: "bucket", basePath: "" } as const;

interface ScriptedServer {
  readonly endpoint: string;
  readonly options: S3ClientOptions;
  readonly store: S3Store;
  readonly s3Clients: ReadonlyMap<string, S3ClientOptions>;
  readonly requests: readonly IncomingMessage[];
}

/** Each step responds to one request. The last one also responds to all later requests. */
async function serve(...steps: RequestListener[]): Promise<ScriptedServer> {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    const step = steps[requests.length] ?? steps.at(-1);
    requests.push(request);
    step?.(request, response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close().closeAllConnections();
  });
  const keysFile = join(scratchDirectory(), "keys");
  writeFileSync(keysFile, "access_key=hiddenId\nsecret_key=hiddenKey\nsession_token=hiddenToken");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const options = { endpoint, region: "us-east-1", isPathStyle: true, credentials: { keysFile } };
  const store = new S3Store({ ...location, options, storageClass: "standard_ia" });
  return { endpoint, options, store, requests, s3Clients: new Map([["default", options]]) };
}

function reply(status: number, body = "", headers = {}): RequestListener {
  return (_, response) => response.writeHead(status, headers).end(body);
}

const success = reply(200, "", { etag: "1" });
const errorXml = (code: string): string =>
  `<Error><Code>${code}</Code><Message>hiddenId hiddenToken</Message></Error>`;
const page = (isTruncated: boolean, rest = ""): RequestListener =>
  reply(
    200,
    `<ListBucketResult><IsTruncated>${isTruncated}</IsTruncated>${rest}</ListBucketResult>`,
  );
const token = "<NextContinuationToken>t</NextContinuationToken>";

describe("a repository in S3", () => {
  it("repeats a write after the statuses 429 and 503, and sends only an MD5 checksum", async () => {
    const { store, requests } = await serve(reply(429), reply(503), success);
    await store.put("c/a", content, signal);
    const { headers = {} } = requests[2] ?? {};
    expect(Object.keys(headers).filter((name) => /md5|checksum/.test(name))).toEqual([
      "content-md5",
    ]);
  });

  it("stores only large objects and probes in a class for rare access", async () => {
    const { store, requests } = await serve(success);
    await store.put("c/small", content, signal);
    await store.put("c/large", Buffer.alloc(128 * 1024), signal);
    await store.put("c/probes/a/0", content, signal);
    const classes = requests.map(({ headers }) => headers["x-amz-storage-class"]);
    expect(classes).toEqual([undefined, "STANDARD_IA", "STANDARD_IA"]);
  });

  it("sends the headers for encryption", async () => {
    const { s3Clients, requests } = await serve(success);
    const encrypted = { ...location, encryption: "aws:kms", kmsKeyId: "alias/search" };
    await openStores({ s3Clients }).find(encrypted).write("c/a", content, signal);
    expect(requests[0]?.headers).toMatchObject({
      "x-amz-server-side-encryption": "aws:kms",
      "x-amz-server-side-encryption-aws-kms-key-id": "alias/search",
    });
  });

  it.each(["http", "https"])(
    "reaches an %s server through the proxy of its setting",
    async (scheme) => {
      const seen: string[] = [];
      const proxy = createServer((request, response) => {
        seen.push(request.url ?? "");
        response.writeHead(403).end();
      }).on("connect", (request, socket) => {
        seen.push(request.url ?? "");
        socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
      });
      await once(proxy.listen(0, "127.0.0.1"), "listening");
      onTestFinished(() => void proxy.close());
      const server = await serve(success);
      const options = {
        ...server.options,
        endpoint: server.endpoint.replace("http", scheme),
        proxy: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
      };
      const store = openStores({ s3Clients: new Map([["default", options]]) }).find(location);
      await expect(store.read("c/a", signal)).rejects.toThrow("cannot read c/a");
      expect([seen[0], server.requests]).toEqual([
        expect.stringContaining(new URL(server.endpoint).host),
        [],
      ]);
    },
  );

  it("names the bucket and the endpoint if the caller cannot wait longer", async () => {
    const aborter = new AbortController();
    const { s3Clients, endpoint } = await serve(() => {
      aborter.abort(new NoResponseError(15_000));
    });
    const reading = openStores({ s3Clients }).find(location).read("c/a", aborter.signal);
    await expect(reading).rejects.toThrow(`the bucket bucket at ${endpoint} has not responded`);
  });

  it("repeats a download that breaks off", async () => {
    const { store } = await serve(
      (_, response) =>
        response.writeHead(200, { "content-length": 7 }).write("con", () => response.destroy()),
      reply(200, "content", { etag: "1" }),
    );
    expect(await store.get("c/a", signal)).toEqual(new Uint8Array(content));
  });

  it("follows the token of an empty page, and omits the markers of folders", async () => {
    const keys = "<Contents><Key>c/</Key></Contents><Contents><Key>c/a</Key></Contents>";
    const { store } = await serve(page(true, token), page(false, keys));
    expect(await keysOf(sealedStore(store), "c/")).toEqual(["c/a"]);
  });

  it.each([
    ["has no token", page(true)],
    ["repeats its token", page(true, token)],
    ["ignores the prefix", page(false, "<Contents><Key>d/a</Key></Contents>")],
    ["is cut off", reply(200, "<ListBucketResult><IsTruncated>false</IsTruncated><Contents>")],
  ])("rejects a list that %s", async (_, step) => {
    const { store } = await serve(step);
    await expect(keysOf(sealedStore(store), "c/")).rejects.toThrow("cannot list c/");
  });

  it.each([
    [403, "allow s3:ListBucket", errorXml("AccessDenied")],
    [
      403,
      "kms:GenerateDataKey and kms:Decrypt.*server_side_encryption_type",
      errorXml("AccessDenied"),
    ],
    [400, "check the KMS key", errorXml("KMS.DisabledException")],
    [400, "s3.region to the region", errorXml("IllegalLocationConstraintException")],
    [403, "s3.keys_file", errorXml("InvalidAccessKeyId")],
    [404, "create the bucket", errorXml("NoSuchBucket")],
    [404, "s3.endpoint", "hiddenId"],
    [200, "s3.endpoint", "<html><body>hiddenId</body></html>"],
  ])(
    "reports a response with status %d without keys, and advises: %s",
    async (status, remedy, body) => {
      const { store } = await serve(reply(status, body));
      const text = new RegExp(`^(?!.*hidden).*${remedy}`);
      await expect(store.get("c/a", signal)).rejects.toThrow(text);
      await expect(store.put("c/a", content, signal)).rejects.toThrow(text);
      await expect(keysOf(sealedStore(store), "c/")).rejects.toThrow(text);
    },
  );

  it("ignores redirects, AWS variables and profiles", async () => {
    const other = await serve(success);
    const headers = { location: other.endpoint, "x-amz-bucket-region": "eu-west-1" };
    const { s3Clients, requests } = await serve(reply(301, "", headers), reply(307, "", headers));
    const profile = join(scratchDirectory(), "config");
    writeFileSync(profile, `[default]\nendpoint_url=${other.endpoint}\nsdk_ua_app_id=foreign\n`);
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("AWS_ENDPOINT_URL_S3", other.endpoint);
    vi.stubEnv("AWS_CONFIG_FILE", profile);
    const store = openStores({ s3Clients }).find(location);
    await expect(store.read("c/a", signal)).rejects.toThrow(/301.*s3.region/);
    await expect(store.read("c/a", signal)).rejects.toThrow(/307.*s3.region/);
    expect(requests[0]?.rawHeaders.join()).not.toContain("foreign");
    expect([requests.length, other.requests.length]).toEqual([2, 0]);
  });

  it("closes the connection of a cancelled call", async () => {
    const aborter = new AbortController();
    const closed = Promise.withResolvers();
    const { s3Clients } = await serve((request) => {
      request.socket.on("close", closed.resolve);
      aborter.abort();
    });
    const store = openStores({ s3Clients }).find(location);
    await expect(store.read("c/a", aborter.signal)).rejects.toThrow("aborted");
    await closed.promise;
  });

  it("rejects locations that could change the host or the bucket", async () => {
    const { s3Clients, endpoint } = await serve(success);
    const stores = openStores({ s3Clients });
    for (const bucket of [endpoint, "arn:aws:s3:::a", "a/b", "a@b", "a..b", "a--z--x-s3", ""]) {
      expect(() => stores.find({ ...location, bucket }), bucket).toThrow("the bucket needs");
    }
    for (const basePath of ["..", "a/../..", "a//b", "a\\b", "a\n", "a".repeat(513)]) {
      expect(() => stores.find({ ...location, basePath }), basePath).toThrow("base_path");
    }
    expect(() => stores.find({ ...location, client: "b" })).toThrow("s3.client.b.keys_file");
  });
});
