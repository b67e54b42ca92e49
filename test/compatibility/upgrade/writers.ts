/** Clients that write documents from their creation until `stop`. */
export interface Writers {
  readonly indicesCount: number;
  /** Number of documents with an acknowledged write. */
  readonly documentsCount: number;
  /** Resolves when no write is in flight. */
  stop(): Promise<void>;
  /** Returns the differences between the acknowledged writes and the copies. May stop the nodes. */
  judge(): Promise<readonly string[]>;
  close(): void;
}
