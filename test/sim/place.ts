/** A master of either backend, as clients, operators and data nodes see it. */
import type { ControlPlane } from "../../src/master/cluster/control-plane.js";
import type { EventLoop } from "./event-loop.js";

export interface MasterPlace {
  /** Position in the list of all masters. */
  readonly place: number;
  /** Undefined while no process runs. */
  readonly loop: EventLoop | undefined;
  readonly member: { readonly controlPlane: ControlPlane } | undefined;
}
