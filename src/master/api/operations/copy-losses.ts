/**
 * Names the documents that a command would lose with a copy. The leader's last report of a node
 * omits the writes since then, so no text may depend on it.
 */
import { counted } from "../../../common/base/counted.js";
import { shortened } from "../../../common/base/text.js";
import type { CopyComparison, LeaderQueries } from "../../leader/controller.js";
import { shardKey } from "../../placement/view/cluster-view.js";
import type { NodeReportedCopy } from "../../placement/view/leader-stats.js";
import type { ClusterState, ShardRef } from "../../../common/model/model.js";
import { comparedCopiesCountMax } from "../limits.js";
import { holdingsOf, nodeCallLimits, type ShardHolding } from "./node-queries.js";

type Queries = Pick<LeaderQueries, "reportedCopies" | "clientOf">;

/**
 * The copies of a node, or none if it does not respond. The keys have the UUID of the index,
 * because a dangling copy can have a former name. Only those of a Go node have the name.
 */
type Report = ReadonlyMap<string, NodeReportedCopy>;

export interface CheckedCopy extends ShardHolding {
  /** True if the node has reported the copy during this request. */
  readonly isCurrent: boolean;
}

const namedIdLengthMax = 64;

/** Serves one request, and reads at most one report from each node. */
export class CopyLosses {
  readonly #queries: Queries;
  readonly #reports = new Map<string, Promise<Report>>();
  #comparedCount = 0;

  constructor(queries: Queries) {
    this.#queries = queries;
  }

  copiesOf(state: ClusterState, ref: ShardRef): Promise<CheckedCopy[]> {
    const { indexName, indexUuid, shard } = ref;
    const check = async (copy: ShardHolding): Promise<CheckedCopy> => {
      const report = await this.#reportOf(copy.nodeId);
      const found =
        report.get(shardKey(indexUuid, shard)) ?? report.get(shardKey(indexName, shard));
      const { docsCount, logTerm, logPosition, failure } = found ?? copy;
      return { ...copy, docsCount, logTerm, logPosition, failure, isCurrent: found !== undefined };
    };
    return Promise.all(holdingsOf(state, ref, this.#queries).map(check));
  }

  /**
   * Names the documents that `copy` has and `kept` lacks, such as "the changes of 2 documents (a,
   * b)". Returns an empty text if it has none. Without `kept`, all its documents count.
   */
  async describe(copy: CheckedCopy, kept: CheckedCopy | undefined): Promise<string> {
    if (!copy.isCurrent) return "an unknown part of the documents";
    if (kept === undefined)
      return copy.docsCount === 0 && copy.failure === "" ? "" : allDocumentsText(copy);
    if (copy.logPosition === 0) return "";
    const { changedCount, changedIds = [] } = (await this.#compare(copy, kept)) ?? {};
    if (changedCount === undefined) return `an unknown part of ${allDocumentsText(copy)}`;
    if (changedCount === 0) return "";
    const ids = changedIds.map((id) => JSON.stringify(shortened(id, namedIdLengthMax)));
    const more = changedCount > ids.length ? ", ..." : "";
    return `the changes of ${counted(changedCount, "document")} (${ids.join(", ")}${more})`;
  }

  async #compare(copy: CheckedCopy, kept: CheckedCopy): Promise<CopyComparison | undefined> {
    const haveLogs = copy.logPosition !== undefined && kept.logPosition !== undefined;
    if (!haveLogs || !kept.isCurrent || this.#comparedCount === comparedCopiesCountMax)
      return undefined;
    this.#comparedCount += 1;
    const { history = "" } = (await this.#compareOnNode(kept, "")) ?? {};
    return history === "" ? undefined : this.#compareOnNode(copy, history);
  }

  async #compareOnNode(
    { nodeId, indexUuid, shard }: CheckedCopy,
    otherHistory: string,
  ): Promise<CopyComparison | undefined> {
    const query = { indexUuid, shard, otherHistory };
    const records = this.#queries.clientOf(nodeId)?.records;
    const response = await records?.compareCopy(query, nodeCallLimits());
    return response?.ok === true ? response.value : undefined;
  }

  #reportOf(nodeId: string): Promise<Report> {
    const report = this.#reports.get(nodeId) ?? this.#readReport(nodeId);
    this.#reports.set(nodeId, report);
    return report;
  }

  async #readReport(nodeId: string): Promise<Report> {
    const client = this.#queries.clientOf(nodeId);
    const response = await client?.getNodeStats({ includeShards: true }, nodeCallLimits());
    const shards =
      response?.ok === true && response.value.nodeId === nodeId ? response.value.shards : [];
    return new Map(shards.map((one) => [shardKey(one.indexUuid || one.indexName, one.shard), one]));
  }
}

function allDocumentsText({ docsCount, failure }: NodeReportedCopy): string {
  return failure === ""
    ? `the ${counted(docsCount, "document")}`
    : "the documents of a failed copy";
}
