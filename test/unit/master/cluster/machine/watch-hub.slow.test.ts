/** The memory limit of the history that the watch hub keeps. */
import { describe, expect, it } from "vitest";

import { WatchHub } from "../../../../../src/master/cluster/machine/watch-hub.js";
import { initialState } from "../../../../../src/common/model/model.js";
import { RecordingSink } from "../../../../integration/contract/control-plane.suite.js";
import { apply, type Command } from "../../../../../src/master/state/commands.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { aliasAdd, indexAliases, indexCreate } from "../../../../support/state/commands.js";

describe("the watch history", () => {
  const long = (n: number): string => String(n).padEnd(500_000, "x");
  it.each<[string, (n: number) => Command]>([
    [
      "cluster settings",
      (n) => ({ kind: "cluster.settings", changes: { "cluster.metadata.a": long(n) } }),
    ],
    [
      "index settings",
      (n) => ({ kind: "index.settings", name: "a", patch: { custom: { "index.a": long(n) } } }),
    ],
    ["aliases", (n) => indexAliases(aliasAdd("a", "x", { indexRouting: String(n) }))],
  ])(
    "counts overwritten %s toward its memory limit",
    (_, commandOf) => {
      const context = { nowMs: 1, epoch: 0, uuid: "u".repeat(22) };
      const aliases = Object.fromEntries(
        Array.from({ length: 4000 }, (_, n) => [`a${String(n)}`, ""]),
      );
      const start: Command[] = [
        { kind: "cluster.init", clusterUuid: "c".repeat(22), clusterName: "c" },
        { kind: "cluster.upgrade", featureVersion: featureVersionMax },
        indexCreate("a", {}, { aliases: commandOf(0).kind === "index.aliases" ? aliases : {} }),
      ];
      let before = start.reduce((state, one) => apply(state, one, context).state, initialState());
      const { version } = before;
      const hub = new WatchHub(before);
      for (let n = 0; n < 150; n += 1) {
        const { state: after, changes } = apply(before, commandOf(n), context);
        hub.publish({ before, after, changes });
        before = after;
      }
      const sink = new RecordingSink();
      hub.subscribe(version, sink);
      expect(sink.got).toEqual([`=${String(version + 150)}`]);
    },
    30_000,
  );
});
