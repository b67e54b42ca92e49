/** The objects that a sweep deletes. The time is 100, and a deleted snapshot is kept for 10. */
import { expect, it } from "vitest";

import {
  type CachedManifest,
  storedSnapshotsOf,
} from "../../../../../src/master/leader/snapshots/stored-snapshots.js";
import { planSweep } from "../../../../../src/master/leader/snapshots/sweep-rules.js";
import { parseSnapshotKey } from "../../../../../src/common/repository/keys.js";

/** By key below `snapshots/`: the founder of the chain of a manifest, or empty if unreadable. */
type Objects = Readonly<Record<string, string>>;

function swept(objects: Objects, founders: string[], restoring: string[] = []): string[] {
  const keys = Object.keys(objects).flatMap((key) => parseSnapshotKey(`c/snapshots/${key}`) ?? []);
  const short = (key: string): string => key.replace("c/snapshots/", "");
  const snapshots = storedSnapshotsOf(keys, (folder) => {
    const founder = objects[short(folder)] ?? "";
    const indices = [{ uuid: "i", shards: [{ number: 0, chain: `${founder}.r` }] }];
    return { folder, ...(founder !== "" && { indices }) } as unknown as CachedManifest;
  });
  const plan = planSweep({
    clusterUuid: "c",
    snapshots,
    chainFolders: founders.map((id) => `c/chains/i.0.${id}.r/`),
    recordFolders: [],
    restoringIds: new Set(restoring),
    nowMs: 100,
    keepDeletedMs: 10,
    markerLifeMs: 50,
  });
  return [...plan.manifestFolders, ...plan.chainFolders, ...plan.markerKeys].map(short);
}

const deleted = { "a/1.1.r/": "a", "a/deleted-90": "" };
const manifestAndChain = ["a/1.1.r/", "c/chains/i.0.a.r/"];

it("deletes a snapshot when its oldest marker has expired", () => {
  expect(swept({ "a/1.1.r/": "a", "a/deleted-91": "" }, ["a"])).toEqual([]);
  expect(swept({ ...deleted, "a/deleted-99": "" }, ["a"])).toEqual(manifestAndChain);
});

it("keeps a snapshot that is being restored", () => {
  expect(swept(deleted, ["a"], ["a"])).toEqual([]);
});

it("keeps the chains of each manifest of another snapshot", () => {
  expect(swept({ ...deleted, "b/1.1.r/": "a", "b/2.1.r/": "b" }, ["a", "b"])).toEqual(["a/1.1.r/"]);
});

it("keeps a chain whose snapshot has neither a manifest nor a marker", () => {
  expect(swept({}, ["a"])).toEqual([]);
});

it("stops only if the highest manifest of a visible snapshot is unreadable", () => {
  expect(swept({ ...deleted, "b/9.5.r/": "b", "b/10.1.r/": "" }, ["a"])).toEqual([]);
  expect(swept({ ...deleted, "b/9.5.r/": "", "b/9.6.r/": "b" }, ["a"])).toEqual(manifestAndChain);
  expect(swept({ ...deleted, "b/1.1.r/": "", "b/deleted-99": "" }, ["a"])).toEqual(
    manifestAndChain,
  );
});

it("deletes an old marker only after all other objects of its snapshot", () => {
  const marker = { "a/deleted-50": "" };
  expect(swept({ ...marker, "a/1.1.r/": "" }, [])).toEqual(["a/1.1.r/"]);
  expect(swept(marker, ["a"])).toEqual(["c/chains/i.0.a.r/"]);
  expect(swept({ ...marker, "a/deleted-51": "" }, [])).toEqual([]);
  expect(swept(marker, [])).toEqual(["a/deleted-50"]);
});
