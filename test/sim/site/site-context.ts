/** The view that masters, clients and checkers have of their `Site` (site.ts). */
import type { MasterError } from "../../../src/common/base/errors.js";
import type { AdministerOptions, ClusterMember } from "../../../src/master/cluster/member.js";
import type { RequestFault } from "../../support/kubernetes/model-client.js";
import type { KubernetesMasterDeps } from "../kubernetes/master.js";
import type { ClockFaults } from "../event-loop.js";
import type { Exit, MasterDeps } from "../master.js";
import type { SiteConfig } from "./config.js";
import type { History } from "./history.js";
import type { SiteMaster } from "./site-master.js";
import type { Triggers } from "./triggers.js";

export type WriteKind = "position" | "reservation" | "snapshot";

/** A call to a master. Exactly one of the three callbacks follows. */
export interface MasterCall<T> {
  readonly send: (
    member: ClusterMember,
    options: AdministerOptions & { readonly origin: string },
  ) => Promise<T>;
  readonly onDone?: (answer: T, member: ClusterMember) => void;
  readonly onFailed?: (error: MasterError) => void;
  /** The process has ended, so the outcome is unknown. */
  readonly onLost?: () => void;
}

export interface SiteContext extends Pick<MasterDeps, "world" | "coverage" | "findings"> {
  readonly config: SiteConfig;
  readonly triggers: Triggers;
  readonly history: History;
  readonly masterDeps: MasterDeps & KubernetesMasterDeps;
  readonly clusterUuid: string;
  readonly featureVersion: number;
  readonly isDiskDamaged: boolean;
  readonly isApiDamaged: boolean;
  mayStart(master: SiteMaster): boolean;
  faultOfWrite(master: SiteMaster, kind: WriteKind): RequestFault;
  drawClock(place: number): ClockFaults;
  note(text: string): void;
  belongsToCluster(master: SiteMaster): boolean;
  reachable(): SiteMaster[];
  raftPeers(): string[];
  call<T>(master: SiteMaster, budgetMs: number, call: MasterCall<T>): void;
  onTakenOver(memberId: number, version: number): void;
  onExit(master: SiteMaster, exit: Exit): boolean;
}
