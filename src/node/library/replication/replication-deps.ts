/** The parts of a node that primaries, replicas and recoveries use. */
import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import type { StatsCollector } from "../copies/node-stats.js";
import type { ShardRecord } from "../copies/controlled-copy.js";
import type { Reports } from "../copies/reports.js";
import type { Engine } from "../engine.js";
import type { ByteBudget } from "./byte-budget.js";
import type { Tuning } from "./limits.js";
import { protocolVersion, type ReplicationLinks, type Target } from "./messages.js";
import type { StoredCopy } from "./stored-copy.js";
import type { WorkSlices } from "./work-slices.js";
import type { GuessedFields } from "./guessed-fields.js";

/** The limits for entries that a repository still lacks. */
export interface UnsentLog {
  readonly orderWaitMs: number;
  readonly mayKeep: (bytes: number) => Promise<boolean>;
}

export interface ReplicationDeps {
  readonly engine: Engine;
  readonly links: ReplicationLinks;
  readonly reports: Reports;
  readonly fields: Pick<GuessedFields, "add">;
  readonly stats: Pick<StatsCollector<StoredCopy>, "timeWrite" | "timeSearch" | "lastWrite">;
  readonly budgets: Readonly<Record<"writes" | "replicas" | "reads", ByteBudget>>;
  readonly slices: WorkSlices;
  readonly isDiskFull: () => Promise<boolean>;
  /** Undefined on a node without snapshots. */
  readonly unsentLog?: UnsentLog | undefined;
  readonly tuning: Tuning;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** With an empty `nodeId`, any node that has the shard accepts the call. */
export function targetOf(
  { engine }: { readonly engine: Pick<Engine, "kind"> },
  { indexUuid, shard }: Pick<ShardRecord, "indexUuid" | "shard">,
  nodeId: string,
): Target {
  const names = { node_id: nodeId, index_uuid: indexUuid, shard_id: shard };
  return { protocol: protocolVersion, engine: engine.kind, ...names };
}
