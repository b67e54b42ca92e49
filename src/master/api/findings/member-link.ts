/** The calls with which monitor.ts fetches the findings of other masters. */
import type { Finding__Output } from "../../../common/generated/quidditch/master/Finding.js";
import type { ListFindingsResponse__Output } from "../../../common/generated/quidditch/master/ListFindingsResponse.js";

export type MemberReport =
  | {
      readonly findings: readonly Finding__Output[];
      readonly capacityBytes?: number | undefined;
      readonly lastingCapacityBytes?: number | undefined;
    }
  | MemberSilence;

export interface MemberSilence {
  readonly silence: string;
  /** True if a master responds at this address, but has no data of a cluster. */
  readonly hasEmptyDisk?: boolean;
}

export interface MemberLink {
  /**
   * Returns the findings of a member about itself or, in `silence`, the reason why it did not
   * respond.
   */
  report(address: string, budgetMs: number): Promise<MemberReport>;
  /**
   * Returns the findings about the whole cluster, or undefined if the member does not respond or
   * runs a release without this call.
   */
  clusterFindings(
    address: string,
    budgetMs: number,
  ): Promise<ListFindingsResponse__Output | undefined>;
  close(): void;
}
