/**
 * Commands that were recorded with the hash of the state after each one. Members of all releases
 * apply the same log and compare their states, so neither the text of a command nor what it writes
 * into the state may change. There is one file for each feature version that clusters can have.
 */
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

import { apply, decodeCommand, encodeCommand } from "../../../../src/master/state/commands.js";
import type { CommandResult } from "../../../../src/master/state/outcome.js";
import { hashState } from "../../../../src/master/state/encoding/hash.js";
import { type ClusterState, initialState } from "../../../../src/common/model/model.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import { commandArbitraries } from "../../../support/state/command-arbitrary.js";
import { textHash } from "../../../support/state/text-hash.js";

interface Entry {
  readonly nowMs: number;
  /** UUID of the index that the entry creates. */
  readonly uuid?: string;
  readonly home?: "kubernetes";
  readonly command: object;
  /** `ok` with the outcome of each item, or the code of the error. */
  readonly outcome: string;
  readonly hash: string;
}

const folder = fileURLToPath(new URL(".", import.meta.url));
const files = readdirSync(folder).filter((file) => file.endsWith(".jsonl"));
const accepted = new Set<string>();
const itemKinds = new Set<string>();

/** An empty line separates the histories of a file. */
function historiesIn(file: string): readonly (readonly Entry[])[] {
  const histories = readFileSync(join(folder, file), "utf8").trim().split("\n\n");
  return histories.map((text) => text.split("\n").map((line) => JSON.parse(line) as Entry));
}

function outcomeOf(result: CommandResult): string {
  if (!result.ok) return result.code;
  return ["ok", ...result.items.map((item) => (item.ok ? "ok" : item.code))].join(" ");
}

function replay(history: readonly Entry[]): ClusterState {
  let state = initialState();
  for (const { command, outcome, hash, uuid = "", ...context } of history) {
    const text = JSON.stringify(command);
    const decoded = decodeCommand(text);
    if (decoded === undefined) throw new Error(`not decoded: ${text}`);
    expect(encodeCommand(decoded)).toBe(text);
    const applied = apply(state, decoded, { ...context, uuid, epoch: 1 });
    const found = { command, outcome: outcomeOf(applied.result) };
    expect({ ...found, hash: hashState(applied.state, textHash) }).toEqual({
      command,
      outcome,
      hash,
    });
    if (applied.result.ok) accepted.add(decoded.kind);
    state = applied.state;
  }
  return state;
}

describe("replaying recorded state machine commands", () => {
  it.each(files)("gives the results and state hashes recorded in %s", (file) => {
    for (const history of historiesIn(file)) {
      const items = [...itemsOf(replay(history))];
      for (const [key] of items) itemKinds.add(key.split("/")[0] ?? "");
      const decoded = stateFromItems(items);
      if (!decoded.ok) throw new Error(decoded.problem);
      expect(hashState(decoded.state, textHash)).toBe(history.at(-1)?.hash);
    }
  });

  it("covers every kind of command and of record in the cluster state", () => {
    expect([...accepted].sort()).toEqual(Object.keys(commandArbitraries).sort());
    const maps = ["index", "intent", "move", "node", "shard", "template", "token", "tombstone"];
    expect([...itemKinds].sort()).toEqual(
      [
        ...maps,
        "absence",
        "backups",
        "lifecyclePolicy",
        "losses",
        "purges",
        "repository",
        "snapshotJob",
        "snapshotPolicy",
        "meta",
        "settings",
        "settings-history",
      ].sort(),
    );
  });
});
