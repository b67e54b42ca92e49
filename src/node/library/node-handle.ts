/** Controls a data node that runs in this process. */

export interface NodeHandle {
  readonly nodeId: string;
  /** Address for other nodes and masters, as `host:port`. */
  readonly address: string;
  readonly port: number;
  /**
   * Resolves with true after the first acknowledged registration, or with false if the node stops
   * or gives up before that.
   */
  registered(): Promise<boolean>;
  /** Unregisters the node, lets running calls finish for a short time, and closes its files. */
  stop(): Promise<void>;
  /** Ends the node immediately, like a crash. The masters receive no call. */
  kill(): Promise<void>;
}
