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
    const termsBefore = servedTerms(scene);
    const results = await applyWrites(this.#deps, writes, { waitMs });
    for (const [at, result] of results.entries()) {
      const id = writes[at]?.id ?? "";
      if ("error" in result) {
        scene.note(`  ${id} fails: ${result.error.message}`);
        const { message } = result.error;
        if (scene.config.isCalm && !wasOvertaken(scene, { target, message, termsBefore }))
          scene.findings.add("writes", message);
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

/** By the key of each shard: the highest term in which a node serves it. */
function servedTerms({ nodes }: LifecycleScene): Map<string, number> {
  const terms = new Map<string, number>();
  for (const { key, authority } of nodes.flatMap(({ copies }) => copies)) {
    if (authority !== undefined) terms.set(key, Math.max(authority.term, terms.get(key) ?? 0));
  }
  return terms;
}

interface FailedWrite {
  readonly target: string;
  readonly message: string;
  readonly termsBefore: ReadonlyMap<string, number>;
}

/**
 * True if a new term has interrupted the write, and the policy has blocked or closed the old index
 * of a rollover. Such a write may have been applied, so it follows no rollover.
 */
function wasOvertaken(
  scene: LifecycleScene,
  { target, message, termsBefore }: FailedWrite,
): boolean {
  const pattern = /^shard (\d+) of (\S+) .* (?:is blocked|was closed).* may have been applied$/;
  const [, shard = "", name = ""] = pattern.exec(message) ?? [];
  const index = scene.state.indices.get(name);
  if (index === undefined || !isWriteBlocked(index)) return false;
  const key = `${name}:${shard}`;
  const hasNewTerm = (servedTerms(scene).get(key) ?? NaN) > (termsBefore.get(key) ?? NaN);
  return hasNewTerm && writeIndexNameOf(target, scene.state) !== name;
}
