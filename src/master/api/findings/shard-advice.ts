/**
 * Explains why a shard has unassigned copies and how to fix it, for `status` and the dashboard.
 * Calls ExplainShard on the leader and caches the result.
 */
import { Cache } from "../../../common/base/cache.js";
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import { commandLine } from "../../../common/base/text.js";
import { clusterHealth } from "../../state/health.js";
import type { HandlerRequest, ResponseOf } from "../../../common/net/protocol/methods.js";
import type { ServerDeps } from "../deps.js";

export interface Shard {
  readonly indexName: string;
  readonly shard: number;
}

export interface ShardAdvice {
  /** The rule that keeps the copy unassigned. */
  readonly reason: string;
  readonly advice: string;
  readonly commands: readonly string[];
}

const cacheTtlMs = 5_000;
/**
 * In a cluster with more nodes than this, an explanation blocks the leader for tens of
 * milliseconds.
 */
const fastNodesMax = 200;
const slowCacheTtlMs = 60_000;
const cachedShardsMax = 12;

type Explanation = ResponseOf<"ExplainShard">;

interface Deps extends Pick<ServerDeps, "clock" | "controlPlane"> {
  readonly explainShard: (request: Partial<HandlerRequest<"ExplainShard">>) => Promise<Explanation>;
}

export class ShardAdvisor {
  readonly #deps: Deps;
  readonly #responses: Cache<Explanation>;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#responses = new Cache(deps.clock, { ttlMs: cacheTtlMs, countMax: cachedShardsMax });
  }

  /** True if the cluster is so large that callers should request few explanations. */
  get isSlow(): boolean {
    return this.#deps.controlPlane.local().state.nodes.size > fastNodesMax;
  }

  /** Returns undefined if ExplainShard fails, for example because there is no leader. */
  async of(shard: Shard): Promise<ShardAdvice | undefined> {
    const { controlPlane, explainShard } = this.#deps;
    const request = { index_name: shard.indexName, shard_id: shard.shard, nodes_max: 1 };
    const isRed = clusterHealth(controlPlane.local().state).redShards > 0;
    const key = JSON.stringify([controlPlane.leader().epoch, isRed, request]);
    const ttlMs = this.isSlow ? slowCacheTtlMs : cacheTtlMs;
    try {
      return toAdvice(await this.#responses.get(key, () => explainShard(request), ttlMs));
    } catch (thrown) {
      crashLaterIfAssertion(thrown, this.#deps.clock);
      return undefined;
    }
  }
}

function toAdvice({ index_name: index, shard_id: shard, advice }: Explanation): ShardAdvice {
  const commands = (advice?.changes ?? []).map(({ command }) => command).filter(Boolean);
  // Moves a trailing `[setting=value]` from the reason to the advice, to keep the reason short.
  const [, reason = "", setting = ""] =
    /^(.*?)(?: \[([^\]=]+=[^\]]*)\])?$/s.exec(advice?.why?.text ?? "") ?? [];
  const remedy = advice?.text ?? "";
  const mentionsSetting = setting === "" || remedy.includes(setting.split("=")[0] ?? "");
  return {
    reason,
    advice: mentionsSetting ? remedy : [remedy, `Setting: ${setting}`].filter(Boolean).join(". "),
    commands: commands.length > 0 ? commands : [commandLine`shard explain ${index} ${shard}`],
  };
}
