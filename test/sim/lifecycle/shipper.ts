/** A client that writes through the code of `quidditch-node`, with an outdated cluster state. */
import { writeIndexNameOf } from "../../../src/master/api/opensearch/requests/index-selection.js";
import { isWriteBlocked } from "../../../src/master/leader/requests/shard-reconciler.js";
import type { IndexView } from "../../../src/node/library/routing/cluster-view.js";
import { Router } from "../../../src/node/library/routing/router.js";
import { IndexNames } from "../../../src/node/server/requests/index-names.js";
import { applyWrites, type WriteDeps } from "../../../src/node/server/requests/writes.js";
import type { ClusterState, IndexRecord } from "../../../src/common/model/model.js";
import { linksOver, routingIn } from "../../support/node-library/simulated-links.js";
import { viewOf } from "../replication/queries/coordinator.js";
import type { LifecycleScene } from "./scene.js";

const waitMs = 5000;

/** Each write has a unique line, which ends with a semicolon. An update appends its line. */
export class Shipper {
  readonly #scene: LifecycleScene;
  readonly #deps: WriteDeps;
  readonly #indices = new Map<string, IndexView>();
  /** The ID of one document, by index name. */
  readonly #ids = new Map<string, string>();
  #state: ClusterState;
  #readAtMs = -Infinity;
  #linesCount = 0;

  constructor(scene: LifecycleScene) {
    this.#scene = scene;
    this.#state = scene.state;
    const { cluster, config } = scene;
    const { clock } = cluster;
    const routing = routingIn(() => this.#read(config.routingAgeMsMax));
    const links = linksOver(cluster.networkOf("c1"), clock);
    const stopping = new AbortController().signal;
    const routerDeps = { routing, links, clock, stopping, engine: { kind: "memory-1" } };
    const router = new Router(routerDeps, "c1", config.tuning.batchBytesTarget);
    const view: Partial<WriteDeps["view"]> = {
      indices: this.#indices,
      indexNamesOf: (alias) =>
        [...this.#indices.values()].filter((one) => one.aliases.has(alias)).map(({ name }) => name),
      isKnown: true,
      activeNodeIds: () => [],
    };
    const barrier: Partial<WriteDeps["barrier"]> = {
      untilCurrent: () => Promise.resolve(true),
      onThisNode: () => {
        this.#read(0);
        return Promise.resolve();
      },
    };
    const node = { view, barrier } as Pick<WriteDeps, "view" | "barrier">;
    this.#deps = { ...node, router, names: new IndexNames(node) };
  }

  /** Adds documents to a stream or an alias. Returns false if one of them has failed. */
  async write(target: string, count: number, routingAgeMsMax = 0): Promise<boolean> {
    const scene = this.#scene;
    this.#read(routingAgeMsMax);
    const writes = Array.from({ length: count }, () => {
      const id = this.#newLine();
      return { index: target, action: "create", id, source: Buffer.from(id) } as const;
    });
    const before = scene.state;
    const results = await applyWrites(this.#deps, writes, { waitMs });
    for (const [at, result] of results.entries()) {
      const id = writes[at]?.id ?? "";
      if ("error" in result) {
        scene.note(`  ${id} fails: ${result.error.message}`);
        const states = { before, after: scene.state };
        if (scene.config.isCalm && !isRepeatedIntoBlock(result.error.message, target, states))
          scene.findings.add("writes", result.error.message);
      } else this.#ids.set(result.index.name, id);
    }
    return results.every((result) => !("error" in result));
  }

  /** Changes a document, and not their number. Only the primary checks the blocks. */
  async update(indexName: string): Promise<boolean> {
    const id = this.#ids.get(indexName);
    if (id === undefined) return false;
    const operation = { action: "upsert", id, source: Buffer.from(this.#newLine()) } as const;
    const [outcome] = await this.#deps.router.write(indexName, [operation], waitMs);
    this.#scene.note(`  update of ${indexName}: ${outcome?.result}`);
    return outcome?.result === "updated";
  }

  #newLine(): string {
    this.#linesCount += 1;
    return `line${this.#linesCount};`;
  }

  #read(ageMsMax: number): ClusterState {
    const { state, nowMs } = this.#scene;
    if (state === this.#state || nowMs - this.#readAtMs < ageMsMax) return this.#state;
    this.#state = state;
    this.#readAtMs = nowMs;
    this.#indices.clear();
    for (const index of this.#scene.indices) this.#indices.set(index.name, withAliases(index));
    return state;
  }
}

function withAliases(index: IndexRecord): IndexView {
  const { state, settings, stream, aliasOptions = {} } = index;
  const aliases = Object.entries(index.aliases).map(([alias, filter]) => {
    const isWriter = aliasOptions[alias]?.isWriteIndex;
    return [
      alias,
      { filter, ...(isWriter !== undefined && { is_write_index: isWriter }) },
    ] as const;
  });
  return {
    ...viewOf(index),
    state,
    settings,
    aliases: new Map(aliases),
    ...(stream && { stream }),
  };
}

/** A write that is repeated at a new primary may have been applied, so it follows no rollover. */
function isRepeatedIntoBlock(
  message: string,
  target: string,
  { before, after }: Record<"before" | "after", ClusterState>,
): boolean {
  const [, shard, name = ""] =
    /^shard (\d+) of (\S+) .* is blocked .* may have been applied$/.exec(message) ?? [];
  const termIn = ({ indices }: ClusterState): number =>
    indices.get(name)?.shards[Number(shard)]?.primaryTerm ?? NaN;
  const index = after.indices.get(name);
  if (index === undefined || !isWriteBlocked(index)) return false;
  return termIn(after) > termIn(before) && writeIndexNameOf(target, after) !== name;
}
