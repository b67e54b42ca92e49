/** Commands as text: canonical, exact both ways, and strict about everything unknown. */
import * as fc from "fast-check";
import type { Arbitrary } from "fast-check";
import { describe, expect, it } from "vitest";
import {
  canonicalCommand,
  type Command,
  decodeCommand,
  encodeCommand,
} from "../../../../src/master/state/commands.js";
import { commandArbitraries } from "../../../support/state/command-arbitrary.js";
import {
  failedItem,
  indexCreate,
  intentSet,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";

const ref = { indexName: "logs", indexUuid: "u", shard: 1 };
const decision = { ...ref, expectedShardVersion: 4, slot: 2 };
const target = { nodeId: "n1", allocationId: "a" };
const field = { type: "text", index: true, store: false, analyzer: "", properties: {} };

const commands: readonly Command[] = [
  { kind: "cluster.init", clusterUuid: "u", clusterName: "c" },
  { kind: "cluster.settings", changes: { a: "1", b: null } },
  nodeRegister("n1"),
  { kind: "node.unregister", nodeId: "n1" },
  nodeOffline("n1"),
  { kind: "node.dangling", epoch: 1, nodeId: "n1", dangling: [ref] },
  indexCreate(
    "logs",
    {},
    { aliases: { all: "" }, mappings: { a: { ...field, properties: { b: field } } } },
  ),
  { kind: "index.delete", name: "logs" },
  { kind: "index.delete", name: "logs", expectedVersion: 3, expectedUuid: "u" },
  { kind: "index.settings", name: "logs", patch: {} },
  {
    kind: "index.settings",
    name: "logs",
    patch: {
      numberOfReplicas: 2,
      refreshInterval: "1s",
      compression: { codec: "zstd", level: -3 },
      tiering: { defaultTier: "warm", tierRules: { a: "b" } },
      delayedTimeoutMs: 0,
      custom: { x: null, y: "z" },
    },
    expectedUuid: "u",
  },
  {
    kind: "shard.assign",
    epoch: 3,
    reason: "because",
    plan: "",
    origin: "operator",
    assignments: [
      { ...decision, ...target, action: "assign", source: "empty" },
      { ...decision, action: "resume" },
      { ...decision, ...target, action: "relocate" },
      { ...decision, action: "swapPrimary" },
      { ...decision, action: "cancel" },
      { ...decision, ...target, action: "stalePrimary", acceptDataLoss: true },
      { ...decision, ...target, action: "emptyPrimary", acceptDataLoss: false },
    ],
  },
  { kind: "shard.retry", shards: [ref] },
  intentSet("n1", { intent: "replace", replacementId: "n2", expiresAtMs: 7 }),
  { kind: "node.intentClear", nodeId: "n1", intent: "restart", onlyExpired: true, epoch: 0 },
  { kind: "node.intentNoted", epoch: 2, nodeId: "n1", intent: "drain", copies: 3, bytes: 4 },
  { kind: "index.state", name: "logs", state: "closed" },
  { kind: "index.state", name: "logs", state: "open", expectedVersion: 3, expectedUuid: "u" },
  { kind: "shard.started", items: [{ ...ref, allocationId: "a", primaryTerm: 7 }] },
  {
    kind: "shard.failed",
    epoch: 0,
    items: [
      failedItem(ref, "a"),
      failedItem(ref, "b", {
        reason: "primary_failed",
        byPrimary: { allocationId: "p", primaryTerm: 2 },
      }),
    ],
  },
  {
    kind: "shard.cleaned",
    epoch: 1,
    nodeId: "n1",
    superseded: [{ ...ref, allocationId: "a" }],
    tombstones: ["u"],
  },
  { kind: "node.unregister", nodeId: "n1", processUuid: "process-1" },
];

/** Labels that tell apart the commands of one kind, in the order of `commands`. */
const variants: Readonly<Record<string, readonly string[]>> = {
  "node.unregister": ["without a process UUID", "with a process UUID"],
  "index.delete": ["without preconditions", "with preconditions"],
  "index.settings": ["changing no settings", "changing many settings"],
  "index.state": ["closing an index", "opening an index"],
};
const rows = commands.map((command) => {
  const sameKind = commands.filter(({ kind }) => kind === command.kind);
  const variant = variants[command.kind]?.[sameKind.indexOf(command)];
  return [variant === undefined ? command.kind : `${command.kind} (${variant})`, command] as const;
});

describe("the codec of cluster state commands", () => {
  it.each(rows)("encodes and decodes a command of type %s without loss", (_, command) => {
    const text = encodeCommand(command);
    expect(decodeCommand(text)).toEqual(command);
    const reversed = Object.fromEntries(Object.entries(command).reverse()) as unknown as Command;
    expect(encodeCommand(reversed)).toBe(text);
  });

  it.each(rows)("rejects invalid fields in a command of type %s", (_, command) => {
    const optional = new Set(["expectedVersion", "expectedUuid"]);
    if (command.kind === "node.unregister") optional.add("processUuid");
    for (const key of Object.keys(command)) {
      if (optional.has(key)) continue;
      const entries = Object.entries(command);
      const without = Object.fromEntries(entries.filter(([other]) => other !== key));
      expect(decodeCommand(JSON.stringify(without))).toBeUndefined();
      for (const wrong of [null, 1.5, [1], "\u0000no such"]) {
        const isFree =
          typeof wrong === "string" && key !== "kind" && typeof read(command, key) === "string";
        const closedSets = ["status", "nodeType", "intent", "state"];
        if (isFree && !closedSets.includes(key)) continue;
        // A text may hold a mapping; whether it does is not for the codec to say.
        if (key === "mappings" && typeof wrong === "string") continue;
        const changed = JSON.stringify({ ...command, [key]: wrong });
        expect(decodeCommand(changed)).toBeUndefined();
      }
    }
    expect(decodeCommand(JSON.stringify({ ...command, more: 1 }))).toBeUndefined();
  });

  it("rejects a shard assignment command with an invalid nested field", () => {
    const text = encodeCommand(commands[11] as Command);
    const changes: readonly (readonly [string, string])[] = [
      ['"source":"empty"', '"source":"magic"'],
      ['"action":"resume"', '"action":"resume","nodeId":"n1"'],
      ['"action":"swapPrimary"', '"action":"swap"'],
      ['"slot":2', '"slot":-2'],
      ['"action":"cancel"', '"action":"cancel","nodeId":"n1"'],
      ['"acceptDataLoss":true', '"acceptDataLoss":"true"'],
      [',"acceptDataLoss":false', ""],
      ['"epoch":3', '"epoch":9007199254740993'],
    ];
    for (const [from, to] of changes) {
      expect(text).toContain(from);
      expect(decodeCommand(text.replace(from, to))).toBeUndefined();
    }
  });

  it("rejects input that is not a command", () => {
    const texts = ["", "{", "null", "[]", "7", '"cluster.init"', "{}", '{"kind":"index.explode"}'];
    for (const text of [...texts, '{"kind":"toString"}', '{"kind":7}']) {
      expect(decodeCommand(text)).toBeUndefined();
    }
  });

  it("preserves a key named __proto__", () => {
    const changes = Object.fromEntries([["__proto__", "x"]]);
    const decoded = decodeCommand(encodeCommand({ kind: "cluster.settings", changes }));
    expect(decoded?.kind === "cluster.settings" && Object.entries(decoded.changes)).toEqual([
      ["__proto__", "x"],
    ]);
  });
});

describe("encoding a cluster state command for the Raft log", () => {
  const kinds = Object.entries(commandArbitraries) as readonly [string, Arbitrary<Command>][];

  it.each(kinds)("is lossless for random commands of type %s", async (_, arbitrary) => {
    await fc.assert(
      fc.property(arbitrary, (command) => {
        const { text, canonical } = canonicalCommand(command);
        const decoded = decodeCommand(text);
        expect(text).toBe(encodeCommand(command));
        expect(canonical).toStrictEqual(decoded);
        // The order of keys as well, which an equality does not see.
        expect(JSON.stringify(canonical)).toBe(JSON.stringify(decoded));
        expect(decoded).toEqual(withoutNegativeZeros(command));
      }),
      { numRuns: 60, seed: 29 },
    );
  });
});

function withoutNegativeZeros(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNegativeZeros);
  if (typeof value !== "object" || value === null) return value === 0 ? 0 : value;
  const entries = Object.entries(value).map(([key, each]) => [key, withoutNegativeZeros(each)]);
  return Object.fromEntries(entries) as unknown;
}

function read(command: Command, key: string): unknown {
  return (command as unknown as Readonly<Record<string, unknown>>)[key];
}
