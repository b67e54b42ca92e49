/**
 * Writes custom resources, with one rate limit for all kinds. Each change contains the
 * `resourceVersion` that it is based on, so the API server rejects changes from a master with an
 * outdated copy of the object, such as a former leader.
 */
import { pause } from "../../../common/host/pause.js";
import type { Clock } from "../../../common/base/clock.js";
import type { KubeApi, KubeMethod, KubeResponse } from "../client/types.js";
import {
  clusterLabel,
  fieldManager,
  type Fields,
  isNamespaceTerminating,
  type KubeObject,
  responseError,
  timeText,
  viewLabel,
} from "./kube-object.js";
import { limits } from "./limits.js";
import { deleted, type ObjectMirror } from "./object-mirror.js";
import { customGroup } from "../client/paths.js";

export interface WriterDeps {
  readonly kube: KubeApi;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly namespace: string;
  readonly nodeId: string;
}

export interface ObjectEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
}

export class PacedWriter {
  readonly #deps: WriterDeps;
  readonly #recentWritesMs: number[] = [];
  #eventsCount = 0;

  constructor(deps: WriterDeps) {
    this.#deps = deps;
  }

  /**
   * Waits for the rate limit, and returns undefined if this process no longer leads by then.
   *
   * @throws MasterError `no_leader` if there is no response.
   */
  async write(method: KubeMethod, path: string, body: unknown): Promise<KubeResponse | undefined> {
    const { kube, clock, signal } = this.#deps;
    for (let waitMs = this.#waitMs(); waitMs > 0; waitMs = this.#waitMs()) {
      await pause(clock, waitMs);
    }
    if (signal.aborted) return undefined;
    this.#recentWritesMs.push(clock.monotonicMs());
    const query = `${path.includes("?") ? "&" : "?"}fieldManager=${fieldManager}`;
    return kube.call(method, path + query, { body, timeoutMs: limits.callTimeoutMs });
  }

  /** Creates a Kubernetes Event for the object, and ignores an error status in the response. */
  async recordEvent(object: KubeObject, kind: string, event: ObjectEvent): Promise<void> {
    const { clock, namespace, nodeId } = this.#deps;
    const wallMs = clock.wallMs();
    const time = timeText(wallMs);
    this.#eventsCount += 1;
    const serial = `${wallMs.toString(16)}${this.#eventsCount.toString(16).padStart(4, "0")}`;
    const { name, version, metadata } = object;
    const stem = name.slice(0, 200).replace(/[^a-z0-9]+$/, "");
    await this.write("POST", `/api/v1/namespaces/${namespace}/events`, {
      apiVersion: "v1",
      kind: "Event",
      metadata: { name: `${stem}.${serial}`, namespace },
      involvedObject: {
        apiVersion: customGroup,
        kind,
        name,
        namespace,
        uid: metadata.uid,
        resourceVersion: version,
      },
      ...event,
      message: event.message.slice(0, limits.messageLengthMax),
      firstTimestamp: time,
      lastTimestamp: time,
      count: 1,
      source: { component: fieldManager, host: nodeId },
      reportingComponent: fieldManager,
      reportingInstance: nodeId,
    });
  }

  #waitMs(): number {
    const { clock, signal } = this.#deps;
    if (signal.aborted) return 0;
    const nowMs = clock.monotonicMs();
    while ((this.#recentWritesMs[0] ?? nowMs) <= nowMs - 1000) this.#recentWritesMs.shift();
    const isFull = this.#recentWritesMs.length >= limits.writesPerSecCount;
    return isFull ? (this.#recentWritesMs[0] ?? nowMs) + 1000 - nowMs : 0;
  }
}

interface KindWriterDeps {
  readonly writer: PacedWriter;
  readonly mirror: ObjectMirror;
  readonly clusterName: string;
  readonly onStatusWritten: () => void;
}

export class KindWriter {
  readonly #kind: string;
  readonly #path: string;
  readonly #deps: KindWriterDeps;
  /**
   * Last patch that had no effect, by object name, so that it is not sent again. An outdated CRD
   * can cause such patches, because the API server drops fields that the CRD lacks.
   */
  readonly #ineffectivePatches = new Map<string, string>();

  constructor(kind: string, path: string, deps: KindWriterDeps) {
    this.#kind = kind;
    this.#path = path;
    this.#deps = deps;
  }

  async create(name: string, spec: object): Promise<void> {
    const labels = { [clusterLabel]: this.#deps.clusterName, [viewLabel]: "true" };
    const body = this.#bodyOf(name, { labels }, spec);
    this.#handleResponse(name, "", await this.#write("POST", "", body));
  }

  async patch(object: KubeObject, patch: Fields): Promise<void> {
    await this.#patch(object, "", patch);
  }

  async patchStatus(object: KubeObject, status: Fields): Promise<void> {
    await this.#patch(object, "/status", { status });
    this.#deps.onStatusWritten();
  }

  async delete({ name, version, metadata }: KubeObject): Promise<void> {
    const preconditions = { uid: metadata.uid, resourceVersion: version };
    const response = await this.#write("DELETE", `/${name}`, { preconditions });
    if (response?.status === 200) this.#deps.mirror.expect(name, deleted);
    else this.#handleResponse(name, version, response);
  }

  async recordEvent(object: KubeObject, event: ObjectEvent): Promise<void> {
    await this.#deps.writer.recordEvent(object, this.#kind, event);
  }

  /**
   * Returns the reason if the API server accepts no objects of this kind now, because their
   * namespace or CRD is being deleted. The check is a dry run of a create request, for which `spec`
   * must be valid.
   */
  async terminationReason(name: string, spec: object): Promise<string | undefined> {
    const response = await this.#write("POST", "?dryRun=All", this.#bodyOf(name, {}, spec));
    if (response === undefined) return undefined;
    const { status, body } = response;
    const { message = "" } = body;
    const isClosed = status === 404 || /\bterminat(ed|ing)\b/.test(message);
    if (isClosed) return message;
    // Success, a name conflict and a quota error all show that the server still accepts this kind.
    if (status === 201 || status === 409 || message.includes("quota")) return undefined;
    throw responseError(response);
  }

  /**
   * Checks only the namespace, with the same dry run.
   *
   * @throws MasterError if the server fails or is overloaded.
   */
  async isNamespaceTerminating(name: string, spec: object): Promise<boolean> {
    const response = await this.#write("POST", "?dryRun=All", this.#bodyOf(name, {}, spec));
    if (response === undefined) return false;
    if (response.status === 429 || response.status >= 500) throw responseError(response);
    return isNamespaceTerminating(response);
  }

  async #patch(object: KubeObject, subresource: string, patch: Fields): Promise<void> {
    const { name, version } = object;
    const { metadata } = patch as { readonly metadata?: Fields };
    const body = { ...patch, metadata: { ...metadata, resourceVersion: version } };
    const text = JSON.stringify(body);
    if (this.#ineffectivePatches.get(name) === text) return;
    const response = await this.#write("PATCH", `/${name}${subresource}`, body);
    const hadNoEffect = response?.body.metadata?.resourceVersion === version;
    if (hadNoEffect) this.#ineffectivePatches.set(name, text);
    else this.#ineffectivePatches.delete(name);
    this.#handleResponse(name, version, response);
  }

  #write(method: KubeMethod, path: string, body: unknown): Promise<KubeResponse | undefined> {
    this.#deps.mirror.beginWrite();
    return this.#deps.writer.write(method, this.#path + path, body);
  }

  #bodyOf(name: string, metadata: object, spec: object): object {
    return { apiVersion: customGroup, kind: this.#kind, metadata: { ...metadata, name }, spec };
  }

  /**
   * Passes the written version to the mirror (the local cache), which waits for its watch event.
   * 404 and 409 are ignored, because the watch will report the newer state.
   *
   * @throws MasterError for all other errors.
   */
  #handleResponse(name: string, before: string, response: KubeResponse | undefined): void {
    if (response === undefined) return;
    const { status, body } = response;
    if (status === 200 || status === 201) {
      const version = body.metadata?.resourceVersion ?? before;
      if (version !== before) this.#deps.mirror.expect(name, version);
    } else if (status !== 404 && status !== 409) {
      throw responseError(response);
    }
  }
}
