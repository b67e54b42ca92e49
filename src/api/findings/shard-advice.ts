/**
 * Explains why a shard has unassigned copies and how to fix it, for `status` and the dashboard.
 * Calls ExplainShard on the leader and caches the result.
 */
import { Cache } from "../../base/cache.js";
import type { Clock } from "../../base/clock.js";
import { commandLine } from "../../base/text.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { clusterHealth } from "../../state/health.js";
import type { ExplainShardResponse__Output } from "../../generated/quidditch/master/ExplainShardResponse.js";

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

interface Deps {
  readonly clock: Clock;
  readonly controlPlane: ControlPlane;
  readonly explainShard: (
    request: { readonly index_name: string; readonly shard_id: number; readonly nodes_max: number },
    signal: AbortSignal,
  ) => Promise<ExplainShardResponse__Output>;
}

export class ShardAdvisor {
  readonly #deps: Deps;
  readonly #responses: Cache<ExplainShardResponse__Output>;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#responses = new Cache(deps.clock, { ttlMs: cacheTtlMs, countMax: cachedShardsMax });
  }

  /** True if the cluster is so large that callers should request few explanations. */
  get isSlow(): boolean {
    return this.#deps.controlPlane.local().state.nodes.size > fastNodesMax;
  }

  /** Returns undefined if ExplainShard fails, for example because there is no leader. */
  async of(shard: Shard, signal?: AbortSignal): Promise<ShardAdvice | undefined> {
    const { controlPlane, explainShard } = this.#deps;
    const request = { index_name: shard.indexName, shard_id: shard.shard, nodes_max: 1 };
    const isRed = clusterHealth(controlPlane.local().state).redShards > 0;
    const key = JSON.stringify([controlPlane.leader().epoch, isRed, request]);
    const explain = (): Promise<ExplainShardResponse__Output> =>
      explainShard(request, signal ?? new AbortController().signal);
    try {
      return toAdvice(
        await this.#responses.get(key, explain, this.isSlow ? slowCacheTtlMs : cacheTtlMs),
      );
    } catch {
      return undefined;
    }
  }
}

function toAdvice({
  index_name: index,
  shard_id: shard,
  advice,
}: ExplainShardResponse__Output): ShardAdvice {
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
