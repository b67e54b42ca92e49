/** A move for balance must wait for an open scroll, and the move of an excluded node must not. */
import { primaryOf } from "../../../../src/common/model/model.js";
import { RestError } from "../../../../src/common/rest/errors.js";
import { noFilter } from "../../../../src/common/rest/index-expressions.js";
import { limits } from "../../../../src/master/placement/limits.js";
import { itemError } from "../../../../src/node/server/requests/errors.js";
import { ReadAhead } from "../../../../src/node/server/scrolls/read-ahead.js";
import { firstPage, nextPage } from "../../../../src/node/server/scrolls/stored-scroll.js";
import { routerOf } from "../drills.js";
import type { Scene } from "../scene.js";
import { coordinatorOf, viewOf } from "./coordinator.js";

const name = "exported";
const documentsCount = 20;
const pageEveryMs = 2000;
const movesMsMax = 120_000;
const reader = { owner: "reader", keepAliveMs: 60_000, hold: (): void => undefined };

/** Needs a cluster without faults. */
export async function scrollDuringMoves(scene: Scene): Promise<void> {
  const { cluster, findings, nodes } = scene;
  const holders = (): (string | undefined)[] =>
    scene.state.indices.get(name)?.shards.map((shard) => primaryOf(shard)?.nodeId) ?? [];
  const last = nodes.at(-1)?.nodeId;
  await exclude(scene, last);
  // The last node can keep the most copies of other indices. With fewer shards, the totals could
  // then be even, and no copy would move.
  await cluster.createIndex(name, 4 * nodes.length, 0);
  await until(scene, "the index starts", () => cluster.isComplete(name));
  const source = Buffer.from("x");
  const ids = Array.from({ length: documentsCount }, (_, at) => `e${at}`);
  const writes = ids.map((id) => ({ action: "index", id, source }) as const);
  await routerOf(scene, "export").write(name, writes);
  const error = await scroll(scene, () => exclude(scene, undefined));
  findings.expect(error === undefined, "balance", () => `a move ends a scroll: ${error?.message}`);
  // After a node was busy, a new index stays in place until its load is known.
  const hasMoved = (): boolean => holders().includes(last);
  await until(scene, "the balance moves a copy", hasMoved, limits.newIndexRestMs);
  await scroll(scene, () => scene.wait(5000).then(() => exclude(scene, last)));
  // An earlier move can end the scroll at once. Its points stay much longer than this.
  await scene.wait(reader.keepAliveMs / 4);
  findings.expect(!hasMoved(), "drain", () => "an exclusion waits for a scroll");
  await exclude(scene, undefined);
}

function exclude(scene: Scene, nodeId: string | undefined): Promise<boolean> {
  const changes = { "cluster.routing.allocation.exclude._name": nodeId ?? null };
  return scene.propose({ kind: "cluster.settings", changes });
}

async function scroll(
  scene: Scene,
  afterFirstPage: () => Promise<unknown>,
): Promise<RestError | undefined> {
  const deps = coordinatorOf(scene, 1, 0);
  const node = { ...deps, readAhead: new ReadAhead(scene.cluster.clock, deps.budget) };
  const index = viewOf(scene.cluster.plane.fixture.index(name));
  const request = { size: 1, sort: [], includesSources: true };
  const options = { ...reader, request, format: undefined };
  let page = await firstPage(deps, [{ index, filter: noFilter }], options).catch(itemError);
  await afterFirstPage();
  while (!(page instanceof RestError) && page.found.hits.length > 0) {
    await scene.wait(pageEveryMs);
    page = await nextPage<undefined>(node, page.id, reader).catch(itemError);
  }
  return page instanceof RestError ? page : undefined;
}

async function until(scene: Scene, what: string, holds: () => boolean, restMs = 0): Promise<void> {
  const endMs = scene.nowMs + restMs + movesMsMax;
  while (!holds() && scene.nowMs < endMs) await scene.wait(500);
  scene.findings.expect(holds(), "liveness", () => `waited in vain until ${what}`);
}
