/** Destroys `home`, and restores moments that its status has promised into the other cluster. */
import type { IndexRecord } from "../../../src/common/model/model.js";
import { isRestoring } from "../../../src/common/model/restore-origin.js";
import { pick } from "../seeded.js";
import { repository } from "./config.js";
import { changedSetting, metadataLines, type Promised } from "./past.js";
import type { Site } from "./site.js";
import type { Stage } from "./stage.js";

const restoresCount = 3;

export async function loseCluster(stage: Stage): Promise<void> {
  const { home, away, past, random, store, checker } = stage;
  await home.wait(random.below(3000));
  home.note("the cluster is lost");
  home.cluster.controller.close();
  for (const node of home.nodes) node.crash("power");
  await away.until("the late requests arrive", () => store.lateCount === 0);
  const promises = past.validPromises(checker.firstRecordMs(home.state.clusterUuid));
  for (let count = 0; count < restoresCount && promises.length > 0; count += 1) {
    await empty(away);
    await restoreAll(stage, pick(random, count === 0 ? promises.slice(-1) : promises));
  }
}

async function empty(site: Site): Promise<void> {
  const { indices, templates, lifecyclePolicies, snapshotPolicies } = site.state;
  const streams = new Set(indices.sortedValues().flatMap(({ stream }) => stream?.name ?? []));
  if (streams.size > 0) await site.propose({ kind: "stream.delete", names: [...streams] });
  for (const name of site.state.indices.keys()) await site.propose({ kind: "index.delete", name });
  for (const { kind, name } of templates.values())
    await site.propose({ kind: "template.delete", template: kind, names: [name] });
  for (const name of lifecyclePolicies.keys())
    await site.propose({ kind: "lifecyclePolicy.delete", name });
  for (const name of snapshotPolicies.keys())
    await site.propose({ kind: "snapshotPolicy.delete", name });
  await site.propose({ kind: "cluster.settings", changes: { [changedSetting]: null } });
}

async function restoreAll(
  stage: Stage,
  { atMs, state: promising, isInherited }: Promised,
): Promise<void> {
  const { home, away, past, model } = stage;
  const response = await away.call("RestoreSnapshot", {
    repository,
    point_in_time: String(atMs),
    cluster_uuid: home.state.clusterUuid,
    include_global_state: true,
    index_settings: { number_of_replicas: "0" },
  });
  away.findings.expect(response !== undefined, "promise", () => `${atMs} fails: ${away.lastError}`);
  if (response === undefined) return;
  away.note(`  warnings: ${response.warnings.join("; ")}`);
  // An index has no upload during its own restore. A new leader does not know when an index had none.
  const isExcused = (index: IndexRecord): boolean =>
    (isRestoring(index) || isInherited) &&
    response.warnings.some((text) => text.startsWith(`[${index.name}] had no complete upload`));
  const restored = metadataLines(away.state, () => true);
  const expected = past
    .statesAround(atMs)
    .map((state) => metadataLines(state, (index) => !isExcused(index)));
  const isEqual = expected.some((lines) => lines.join() === restored.join());
  away.findings.expect(isEqual, "metadata", () => {
    const [lines = []] = expected;
    const lacked = lines.filter((line) => !restored.includes(line));
    return `${atMs} lacks ${lacked.join()}, and adds ${restored.filter((line) => !lines.includes(line)).join()}`;
  });
  for (const { uuid, name, restoredFrom } of away.state.indices.values()) {
    // An index that was deleted before the promise can lack its last writes.
    if (promising.indices.get(name)?.uuid === restoredFrom?.indexUuid)
      model.promisedMs.set(uuid, atMs);
  }
  const changes = { "cluster.routing.allocation.exclude._name": null };
  await away.propose({ kind: "cluster.settings", changes });
  await away.until(
    "the primaries start",
    () => ![...away.state.indices.values()].some(isRestoring),
  );
  away.coverage.count("restore: whole cluster");
}
