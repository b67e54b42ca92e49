/** The changes of the metadata, and the jumps of the clock, in a run that loses its cluster. */
import { anyTier, indexCreate } from "../../support/state/commands.js";
import { chance, pick } from "../seeded.js";
import { minuteMs, policyName, repository } from "./config.js";
import { newName, otherIndices } from "./operator.js";
import { changedSetting } from "./past.js";
import type { Stage } from "./stage.js";

type Action = (stage: Stage) => Promise<unknown>;

const small = { numberOfShards: 1, numberOfReplicas: 1, tiering: anyTier };
const stream = "lines";

export const metadataChanges: Readonly<Record<string, Action>> = {
  /** Names are used again, for indices and for aliases. */
  fillIndex: async ({ home, random }) => {
    const name = pick(random, ["a", "b", "c"]);
    await home.propose(
      indexCreate(name, small, { aliases: chance(random, 0.5) ? { shop: "" } : {} }),
    );
    await home.wait(random.below(1500));
    const index = home.state.indices.get(name);
    if (index && home.cluster.isComplete(name)) await home.client([], index).write(["a", "b"]);
  },
  replaceByAlias: async ({ home, random }) => {
    const [alias = "", indexName = ""] = pick(random, ["ab", "bc", "ca"]);
    if (!home.state.indices.has(indexName)) return;
    await home.propose({ kind: "index.delete", name: alias });
    const add = { action: "add", indexName, alias, filter: "", options: {} } as const;
    await home.propose({ kind: "index.aliases", actions: [add] });
  },
  deleteIndex: ({ home, random }) =>
    home.propose({ kind: "index.delete", name: pick(random, ["a", "b", "c"]) }),
  changeMapping: (stage) => {
    const { name } = pick(stage.random, [stage.home.index, ...otherIndices(stage.home)]);
    const mapping = JSON.stringify({ properties: { [newName(stage)]: { type: "keyword" } } });
    return stage.home.propose({ kind: "index.mappings", name, mapping });
  },
  changeIndexSetting: ({ home, random }) => {
    const patch = { refreshInterval: `${1 + random.below(50)}s` };
    return home.propose({ kind: "index.settings", name: home.index.name, patch });
  },
  changeStream: ({ home, random }) => {
    const exists = home.state.indices.sortedValues().some((index) => index.stream !== undefined);
    const template = { settings: { number_of_shards: "1" } };
    if (!exists) return home.call("CreateDataStream", { name: stream, template });
    if (chance(random, 0.2)) return home.call("DeleteDataStreams", { names: [stream] });
    return home.call("RollOverDataStream", { name: stream });
  },
  changeTemplate: (stage) => {
    const name = pick(stage.random, ["t1", "t2"]);
    if (chance(stage.random, 0.3))
      return stage.home.propose({ kind: "template.delete", template: "legacy", names: [name] });
    const body = JSON.stringify({ index_patterns: [newName(stage)] });
    return stage.home.propose({
      kind: "template.set",
      template: "legacy",
      name,
      body,
      mustBeNew: false,
    });
  },
  changeLifecyclePolicy: (stage) => {
    const states = [{ name: "hot", actions: [], transitions: [] }];
    const template = { index_patterns: [stream] };
    const policy = {
      description: newName(stage),
      default_state: "hot",
      states,
      ism_template: template,
    };
    return stage.home.call("PutLifecyclePolicy", {
      name: stream,
      policy_json: JSON.stringify({ policy }),
    });
  },
  changeSetting: ({ home, random }) => {
    const value = chance(random, 0.3) ? null : String(2 + random.below(50));
    return home.propose({ kind: "cluster.settings", changes: { [changedSetting]: value } });
  },
  changeSnapshotPolicy: async (stage) => {
    const { policies = [] } = (await stage.home.call("ListSnapshotPolicies", {})) ?? {};
    const spec = { ...policies[0]?.spec, repository, description: newName(stage) };
    await stage.home.call("PutSnapshotPolicy", { name: policyName, spec });
  },
};

/** The time of the cluster state stays ahead afterwards. */
export async function jumpClock({ home, random, model }: Stage, lastsMs: number): Promise<void> {
  if (home.hasWrongClock) return;
  const node = chance(random, 0.4) ? pick(random, home.nodes) : undefined;
  const owner = node ?? home;
  const name = node?.nodeId ?? "the masters";
  owner.clockLeadMs = pick(random, [20, 3000]) * minuteMs;
  home.note(`the clock of ${name} is ${owner.clockLeadMs / 1000} s ahead`);
  await home.wait(600 + lastsMs);
  owner.clockLeadMs = 0;
  model.onJumpEnded(home.state.repositories.get(repository)?.id !== undefined);
  home.note(`the clock of ${name} is right`);
}
