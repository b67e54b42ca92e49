/** The interface that both kinds of simulated masters have for clients and operators. */
import type { ClusterMember, MoveAdmin } from "../../../src/master/cluster/member.js";
import type { Backend } from "../../../src/common/model/model.js";
import type { ModelClient } from "../../support/kubernetes/model-client.js";
import type { EventLoop } from "../event-loop.js";
import type { Exit } from "../master.js";

export interface SiteMaster {
  readonly name: string;
  readonly side: Backend;
  readonly place: number;
  readonly isUp: boolean;
  readonly loop: EventLoop | undefined;
  readonly member: ClusterMember | undefined;
  readonly moveAdmin: MoveAdmin | undefined;
  /** Connection to the API server. */
  readonly client: ModelClient | undefined;
  /** Exit of the last process with an error. The next start clears it. */
  readonly exit: Exit | undefined;
  /** Called before each write to the log on the API or to its snapshots. */
  onApiWrite(): void;
  start(): void;
  kill(): void;
}
