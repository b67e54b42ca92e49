/** Writes to data streams, their backing indices, and aliases that roll over. */
import { describe, expect, it, onTestFinished } from "vitest";

import type { Failure, Operation, Outcome } from "../../../../src/node/library/documents.js";
import type { IndexView } from "../../../../src/node/library/routing/cluster-view.js";
import { followedRolloversCountMax } from "../../../../src/node/server/limits.js";
import { IndexNames } from "../../../../src/node/server/requests/index-names.js";
import {
  applyWrites,
  type Write,
  type WriteDeps,
} from "../../../../src/node/server/requests/writes.js";
import { useResources } from "../../../../src/node/server/sizing.js";

/** A node that knows the name `logs`, with the indices `logs-1`, `logs-2` and so on. */
class Node {
  /** The index and ID of each operation that was sent to a primary. */
  readonly sent: string[] = [];
  failureOf: (index: string, id: string) => Failure["result"] | undefined = () => undefined;
  onCatchUp: () => void = () => undefined;
  readonly #indices = new Map<string, IndexView>();
  readonly #isStream: boolean;

  constructor(isStream: boolean) {
    this.#isStream = isStream;
    this.rollTo(1);
  }

  rollTo(generation: number): void {
    for (let at = 1; at <= generation; at++) {
      const name = `logs-${at}`;
      this.#indices.set(name, {
        ...{ name, uuid: name, state: "open", version: 0, declaredVersion: 0 },
        ...{ format: 2, createdFormat: 2, shardsCount: 1, replicasCount: 0 },
        settings: { custom: {} },
        aliases: new Map([["logs", { filter: "", is_write_index: at === generation }]]),
        ...(this.#isStream && { stream: { name: "logs", timestampField: "time" } }),
      });
    }
  }

  /** Returns the index of each applied write, and the status of each other one. */
  async write(...changes: Partial<Write>[]): Promise<(string | number)[]> {
    const view: Partial<WriteDeps["view"]> = {
      indices: this.#indices,
      indexNamesOf: () => [...this.#indices.keys()],
      activeNodeIds: () => [],
    };
    const barrier: Partial<WriteDeps["barrier"]> = {
      untilCurrent: () => Promise.resolve(true),
      onThisNode: () => Promise.resolve().then(this.onCatchUp),
    };
    const router: Partial<WriteDeps["router"]> = {
      write: (index, all) => Promise.resolve(all.map((one) => this.#outcomeOf(index, one))),
    };
    const node = { view, barrier, router } as WriteDeps;
    const writes = changes.map((one): Write => ({
      action: "create",
      index: "logs",
      id: "a",
      ...one,
    }));
    const results = await applyWrites({ ...node, names: new IndexNames(node) }, writes, {});
    return results.map((one) => ("error" in one ? one.error.statusCode : one.index.name));
  }

  #outcomeOf(index: string, { id }: Operation): Outcome {
    this.sent.push(`${index}/${id}`);
    const result = this.failureOf(index, id);
    if (result !== undefined) return { result, reason: result };
    return { result: "created", sequence: 0, term: 1, version: 1 };
  }
}

it.each<[Partial<Write>, string | number, string | number]>([
  [{ action: "create" }, "logs-1", 400],
  [{ action: "index" }, 400, 400],
  [{ action: "index", expected: { sequence: 0, term: 1 } }, 400, "logs-1"],
  [{ action: "update" }, 400, "logs-1"],
  [{ action: "update", upsert: Buffer.from("{}") }, 400, 400],
  [{ action: "upsert" }, 400, 400],
  [{ action: "delete" }, 400, "logs-1"],
  [{ requiresAlias: true }, 404, 404],
])("%j gets %s from a stream, and %s from its backing index", async (write, stream, backing) => {
  const writes = ["logs", "<logs>", "logs-1", "<logs-1>"].map((index) => ({ ...write, index }));
  expect(await new Node(true).write(...writes)).toEqual([stream, stream, backing, backing]);
});

describe.each([
  ["a data stream", true],
  ["an alias", false],
])("a write to %s", (_, isStream) => {
  it.each(["blocked", "closed", "no_index", "unavailable"] as const)(
    "follows a rollover after the result %s, unless it may have been applied",
    async (refusal) => {
      const node = new Node(isStream);
      const failures: Record<string, Failure["result"]> = { b: "unknown", c: refusal, e: refusal };
      node.failureOf = (index, id) => {
        node.rollTo(2);
        return index === "logs-1" ? failures[id] : undefined;
      };
      const results = await node.write(...["a", "b", "c", "d", "e"].map((id) => ({ id })));
      expect(results).toEqual(["logs-1", 503, "logs-2", "logs-1", "logs-2"]);
      expect(node.sent.slice(5)).toEqual(["logs-2/c", "logs-2/e"]);
    },
  );

  it("follows a rollover that the node learns of after the block", async () => {
    const node = new Node(isStream);
    node.failureOf = (index) => (index === "logs-1" ? "blocked" : undefined);
    node.onCatchUp = () => {
      node.rollTo(2);
    };
    expect(await node.write({ action: "delete", index: "logs-1" }, {})).toEqual([403, "logs-2"]);
  });

  it("is not repeated if the blocked index is still the write index", async () => {
    const node = new Node(isStream);
    node.failureOf = () => "blocked";
    expect([await node.write({}), node.sent]).toEqual([[403], ["logs-1/a"]]);
  });

  it("follows a limited number of rollovers", async () => {
    const node = new Node(isStream);
    node.failureOf = () => {
      node.rollTo(node.sent.length + 1);
      return "blocked";
    };
    expect(await node.write({})).toEqual([403]);
    expect(node.sent).toHaveLength(followedRolloversCountMax + 1);
  });
});

it.each([
  [0.5, ["logs-1", 429]],
  [1, ["logs-1", "logs-1"]],
])("with %d GiB, documents of 1 MiB and above give %j", async (gib, expected) => {
  useResources({ memoryBytes: gib * 2 ** 30, threadsCount: 1 });
  onTestFinished(() => {
    useResources({ memoryBytes: 2 ** 30, threadsCount: 2 });
  });
  const [fitting, larger] = [new Uint8Array(2 ** 20), new Uint8Array(2 ** 20 + 1)];
  const node = new Node(false);
  const results = [await node.write({ source: fitting }), await node.write({ source: larger })];
  expect(results.flat()).toEqual(expected);
});
