/** The options of the library. */
import type { Logger } from "../../common/base/log.js";
import type { Engine } from "./engine.js";
import type { NodeOptions } from "./node-options.js";
import type { Tuning } from "./replication/limits.js";
import type { StoreOptions } from "./stores/store-options.js";

export interface DataNodeOptions
  extends
    Pick<NodeOptions, "nodeId" | "dataDir" | "masters">,
    Partial<Omit<NodeOptions, "nodeId" | "dataDir" | "masters">> {
  readonly engine: Engine;
  /** A logger of pino fits. */
  readonly logger: Logger;
  readonly tuning?: Partial<Tuning>;
  /** If omitted, the node supports no snapshots. */
  readonly repositories?: StoreOptions;
  /** Called if the node gives up its registration, as when no address belongs to a master. */
  readonly onFatal?: (error: unknown) => void;
}
