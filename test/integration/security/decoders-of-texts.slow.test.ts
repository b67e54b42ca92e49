/** Any text from a user, a file or a server is either parsed or rejected. */
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { FatalError, MasterError } from "../../../src/common/base/errors.js";
import { loadConfig } from "../../../src/common/config/load.js";
import { creationOf } from "../../../src/master/kubernetes/objects/index-spec.js";
import { KubeClient } from "../../../src/master/kubernetes/client/client.js";
import type { KubeBody } from "../../../src/master/kubernetes/client/types.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { parseTlsFiles, readTexts } from "../../../src/common/security/tls/tls-files.js";
import { corrupted, corruptedJson, jsonText, fuzzDecoder } from "../../support/fuzz.js";
import { StateFixture } from "../../support/state/state-fixture.js";
import { Certificates } from "../../support/security/tls/certificates.js";

const isFatal = (thrown: unknown): boolean => thrown instanceof FatalError;
const isExpected = (thrown: unknown): boolean =>
  thrown instanceof MasterError && thrown.code !== "internal";

describe("the configuration loader", () => {
  const load = (text: string): unknown =>
    loadConfig({
      argv: ["--config", "m.yml"],
      env: { HOME: "/root" },
      readFile: () => text,
      mayEnter: () => true,
      hostname: "host-a",
    });

  it("loads or cleanly rejects YAML files with altered bytes", async () => {
    const files = [
      "node_id: m1\npeers: [10.0.0.1:9300, 10.0.0.2:9300]\nbind_addr: 10.0.0.1\n",
      "tls:\n  ca_file: /a\n  grpc: &all\n    mode: optional\n  http: *all\n  raft: {<<: *all}\n",
      "data_dir: ${HOME:-/data}\n# a comment\nhttp_port: 9400\n",
    ].map((text) => Buffer.from(text));
    // V8 compiles the parser during its first long input, which doubles the time of that input.
    for (const file of files) {
      expect(() => load(file.toString().repeat(1000))).toThrow(FatalError);
    }
    await fuzzDecoder({
      inputs: corrupted(fc.constantFrom(...files)),
      read: (bytes) => load(bytes.toString("utf8")),
      isExpectedError: isFatal,
      runsCount: 100,
    });
  });

  it("loads or cleanly rejects deeply nested YAML and billion-laughs aliases", async () => {
    const names = Array.from({ length: 30 }, (_, n) => `a${String(n)}`);
    const nested = (line: (name: string, before: string | undefined) => string): string =>
      names.map((name, n) => line(name, names[n - 1])).join("\n");
    const texts = [
      nested((name, before = "a0") => `${name}: &${name} [${`*${before}, `.repeat(9)}]`),
      nested((name, before) => {
        const merged = before === undefined ? "" : `, <<: [*${before}, *${before}]`;
        return `${name}: &${name} {${name}: 1${merged}}`;
      }),
      `a29: &a29 x\npeers: ${"[".repeat(3000)}`,
    ];
    const inputs = fc.constantFrom(
      "node_id: m1",
      ...texts.flatMap((text) => [`${text}\ntls: *a29`, `${text}\npeers: *a29`]),
    );
    await fuzzDecoder({ inputs, read: load, isExpectedError: isFatal, runsCount: 30 });
  });
});

describe("the parser of TLS files", () => {
  const certificates = new Certificates();
  afterAll(() => {
    certificates.remove();
  });

  it("accepts or cleanly rejects fuzzed CA, certificate, key and revocation files", async () => {
    const paths = {
      ca: certificates.path("m1", "authority"),
      cert: certificates.path("m1", "certificate"),
      key: certificates.path("m1", "key"),
      revoked: certificates.path("m1", "revoked"),
    };
    const texts = await readTexts(paths);
    await fuzzDecoder({
      inputs: fc
        .constantFrom(...(Object.keys(texts) as (keyof typeof texts)[]))
        .chain((file) =>
          fc.tuple(fc.constant(file), corrupted(fc.constant(Buffer.from(texts[file])))),
        ),
      read: ([file, bytes]) => parseTlsFiles(paths, { ...texts, [file]: bytes.toString("utf8") }),
      isExpectedError: isFatal,
      runsCount: 600,
    });
  });

  it("accepts or cleanly rejects a CA certificate with valid PEM but fuzzed content", async () => {
    const paths = { ca: certificates.path("m1", "authority") };
    const { ca } = await readTexts(paths);
    const der = Buffer.from(ca.replace(/-----.*-----|\s/g, ""), "base64");
    await fuzzDecoder({
      inputs: corrupted(fc.constant(der)),
      read: (bytes) => {
        const body = bytes.toString("base64");
        const text = `-----BEGIN CERTIFICATE-----\n${body}\n-----END CERTIFICATE-----\n`;
        return parseTlsFiles(paths, { ca: text, cert: "", key: "", revoked: "" });
      },
      isExpectedError: isFatal,
      runsCount: 600,
    });
  });
});

describe("the Kubernetes client", () => {
  let answer: (response: ServerResponse) => void = () => undefined;
  let client: KubeClient;
  const server = createServer((_, response) => {
    answer(response);
  });

  beforeAll(async () => {
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    const access = { server: `http://127.0.0.1:${String(port)}`, caFile: "", tokenFile: "" };
    client = new KubeClient(access, systemClock);
  });
  afterAll(() => {
    client.close();
    server.close();
  });

  const object = { metadata: { name: "a", resourceVersion: "7" }, spec: { position: 1 } };
  /** Accesses an object as its consumers do. */
  const use = ({ metadata, items }: KubeBody): unknown => [
    metadata?.name?.startsWith("a"),
    (items ?? []).map((item) => item.metadata?.resourceVersion?.length),
  ];

  it("parses or cleanly rejects fuzzed responses", async () => {
    const bodies = corruptedJson(fc.constant({ ...object, items: [object] }));
    const texts = bodies.map((body) => Buffer.from(jsonText(body)));
    await fuzzDecoder({
      inputs: fc.tuple(fc.constantFrom(200, 404, 500), fc.oneof(texts, corrupted(texts))),
      read: async ([status, bytes]) => {
        answer = (response) => response.writeHead(status).end(bytes);
        const { body } = await client.call("GET", "/things", { timeoutMs: 5000 });
        return use(body);
      },
      isExpectedError: isExpected,
    });
  });

  it("parses or cleanly rejects fuzzed watch events", async () => {
    const event = fc.constantFrom("ADDED", "DELETED", "BOOKMARK", "ERROR").map((type) => ({
      type,
      object,
    }));
    const lines = fc
      .array(corruptedJson(event), { maxLength: 4 })
      .map((all) => Buffer.from(all.map((one) => `${jsonText(one)}\n`).join("")));
    await fuzzDecoder({
      inputs: fc.oneof(lines, corrupted(lines)),
      read: async (bytes) => {
        answer = (response) => response.writeHead(200).end(bytes);
        const why = await new Promise<number | string>((resolve) => {
          client.watch("/things", "7", { onObject: use, onEnd: resolve });
        });
        if (why !== "closed by the server") throw new MasterError("no_leader", String(why));
      },
      isExpectedError: isExpected,
    });
  });

  it("parses or cleanly rejects fuzzed settings and mappings in a QuidditchIndex custom resource", async () => {
    const { state } = StateFixture.withNodes(2);
    const spec = {
      shards: 1,
      replicas: 1,
      refreshInterval: "1s",
      codec: "zstd",
      settings: { "index.blocks.write": "true" },
      mappings: { properties: { title: { type: "text", properties: { raw: { type: "text" } } } } },
    };
    const base = { name: "logs", version: "1", metadata: { name: "logs" }, status: undefined };
    await fuzzDecoder({
      // The schema in the API server has seen to the types of all but settings and mappings.
      inputs: fc.record({
        settings: corruptedJson(fc.constant(spec.settings)),
        mappings: corruptedJson(fc.constant(spec.mappings)),
      }),
      read: (given) => {
        const isObject = typeof given.settings === "object" && given.settings !== null;
        const settings = isObject ? (given.settings as Record<string, string>) : {};
        const texts = Object.entries(settings).map(([key, value]) => [
          key,
          String(value as unknown),
        ]);
        const asked = { ...spec, ...given, settings: Object.fromEntries(texts) as object };
        return creationOf({ ...base, spec: asked } as never, state);
      },
      isExpectedError: isExpected,
    });
  });
});
