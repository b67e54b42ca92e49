/** The part of the Kubernetes API that this program uses: single requests and watches. */

/** PATCH sends a JSON merge patch. */
export type KubeMethod = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

export interface KubeBody {
  readonly message?: string;
  readonly code?: number;
  readonly details?: { readonly retryAfterSeconds?: number };
  readonly metadata?: KubeMetadata;
  readonly spec?: unknown;
  readonly status?: unknown;
  readonly items?: readonly KubeBody[];
}

export interface KubeMetadata {
  readonly name?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly finalizers?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  /** Position of the next page of a list. Absent or empty on the last page. */
  readonly continue?: string;
}

export interface KubeResponse {
  readonly status: number;
  readonly body: KubeBody;
  /** Time until this request may be repeated, from `Retry-After`. 0 if the server sets none. */
  readonly retryAfterMs: number;
  /**
   * The server's clock, in milliseconds since the Unix epoch, or undefined without a valid `Date`
   * header.
   */
  readonly dateMs: number | undefined;
}

export interface KubeCallOptions {
  readonly body?: unknown;
  readonly timeoutMs: number;
  /** Makes a PATCH a server-side apply. */
  readonly isApply?: true;
  /** Requests only the metadata of an object or a list. */
  readonly metadataOf?: "object" | "list";
  /** Uses one of the reserved connections, so that the request does not wait behind normal ones. */
  readonly isUrgent?: true;
}

export interface KubeWatchSink {
  /** Events arrive in the order of resource versions. */
  onObject(object: KubeBody, isDeleted: boolean): void;
  /**
   * Called once when the watch ends, with the HTTP status of an error (410 = the caller must list
   * the objects again) or a reason in words. `retryAfterMs` is the time until the same watch may be
   * opened again.
   */
  onEnd(why: number | string, retryAfterMs?: number): void;
}

export interface KubeApi {
  /**
   * @throws MasterError `no_leader` if no response arrives. The request may still have taken
   *   effect.
   */
  call(method: KubeMethod, path: string, options: KubeCallOptions): Promise<KubeResponse>;
  /** Watches a collection after `resourceVersion`. Returns a function that stops the watch. */
  watch(path: string, resourceVersion: string, sink: KubeWatchSink): () => void;
  close(): void;
}
