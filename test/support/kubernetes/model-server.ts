/**
 * A model of the Kubernetes API server and its etcd, with requests and watches. It is as strict as
 * the real server wherever the masters depend on that. test/kubernetes/api-server.suite.ts runs the
 * same tests against both. Delays and losses are modelled in model-client.ts.
 */
import type {
  KubeResponse,
  KubeBody,
  KubeMetadata,
  KubeMethod,
} from "../../../src/kubernetes/client/types.js";
import { Collection, Refusal, type ObjectEvent, type StoredObject } from "./collection.js";
import { withManager } from "./managed-fields.js";
import { resources, type Resource } from "./resources.js";
import { problemOf, prune } from "./schema.js";

/** Larger requests are refused before they are read. */
const requestBytesMax = 3 * 1024 * 1024;
/** Maximum size of a request to etcd. */
const etcdBytesMax = 1.5 * 1024 * 1024;

/** Number of watches that a server rejects after its start, while it fills its cache. */
const coldWatchesCount = 3;

/** Path for permission checks. The model permits everything. */
const reviewsPath = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

interface Target {
  readonly resource: Resource;
  readonly collection: Collection;
  readonly name: string;
  readonly isStatus: boolean;
  readonly query: URLSearchParams;
}

/** An object in a request. */
type Sent = Record<string, unknown> & { readonly metadata?: KubeMetadata };

/** Follows a collection. */
export interface ServerWatcher {
  onEvent(event: ObjectEvent): void;
  onEnd(why: number | string, retryAfterMs?: number): void;
}

/** The contents of etcd at one moment. */
export interface Backup {
  readonly version: number;
  readonly objects: ReadonlyMap<string, ReadonlyMap<string, StoredObject>>;
}

export class ModelServer {
  readonly #wallMs: () => number;
  readonly #collections = new Map<string, Collection>();
  readonly #watchers = new Map<ServerWatcher, Collection>();
  readonly #removedPlurals = new Set<string>();
  /** Namespaces that are being deleted, and still have their objects. */
  readonly terminatingNamespaces: Set<string> = new Set();
  readonly #removedNamespaces = new Set<string>();
  readonly #resets = new Set<() => void>();
  /** Requests that wait for etcd. Undefined while etcd responds. */
  #stalled: (() => void)[] | undefined;
  #isDown = false;
  #holdsCount = 0;
  /** Number of upcoming watches that get status 429. */
  #coldCount = 0;
  #version = 100;
  #compactedVersion = 0;
  #uids = 0;
  /** Number of upcoming requests that get status 429. */
  throttledCount = 0;
  /** Requests to create a log object are lost if they were sent before this time of the wire. */
  losesCreatesBeforeMs: number = Number.NEGATIVE_INFINITY;
  /** Retry delay in responses with status 429. */
  retryAfterMs = 1000;
  /** etcd has reached its quota: nothing can be written. */
  isFull = false;
  /** Time at which a client sent the current request. */
  sentMs: number = Number.POSITIVE_INFINITY;
  /** Called whenever an object is written or deleted. */
  onStored: (event: ObjectEvent) => void = () => undefined;

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  /** The version of the last change. */
  get version(): number {
    return this.#version;
  }

  /** True while the server refuses connections. */
  get isDown(): boolean {
    return this.#isDown;
  }

  /** Calls `listener` when connections break. Returns a function that unsubscribes. */
  onReset(listener: () => void): () => void {
    this.#resets.add(listener);
    return () => {
      this.#resets.delete(listener);
    };
  }

  /** Stops the API server. Requests that wait for etcd are lost. etcd keeps its data. */
  stop(): void {
    this.#isDown = true;
    if (this.#stalled !== undefined) this.#stalled = [];
    this.#watchers.clear();
    for (const reset of [...this.#resets]) reset();
  }

  /** Restarts the server. Like a real one, it rejects the first watches with status 429. */
  start(): void {
    if (this.#holdsCount > 0) return;
    this.#isDown = false;
    this.#coldCount = coldWatchesCount;
  }

  /** Stops the server. `start` has no effect until the returned function has started it. */
  holdDown(): () => void {
    this.stop();
    this.#holdsCount += 1;
    return () => {
      this.#holdsCount -= 1;
      this.start();
    };
  }

  /** Pauses etcd, so that requests wait. */
  stall(): void {
    this.#stalled ??= [];
  }

  /** Resumes etcd and the waiting requests. */
  resume(): void {
    const waiting = this.#stalled ?? [];
    this.#stalled = undefined;
    for (const request of waiting) request();
  }

  /** Runs a request as soon as etcd responds. */
  serve(request: () => void): void {
    if (this.#stalled === undefined) request();
    else this.#stalled.push(request);
  }

  /** Returns the response to a request with the body `text`. */
  answer(method: KubeMethod, path: string, text?: string): KubeResponse {
    // The header has whole seconds.
    const dateMs = Math.floor(this.#wallMs() / 1000) * 1000;
    try {
      if (this.throttledCount > 0) {
        this.throttledCount -= 1;
        throw new Refusal(429, "Too many requests, please try again later.", this.retryAfterMs);
      }
      return { ...this.#dispatch(method, path, text), retryAfterMs: 0, dateMs };
    } catch (thrown) {
      if (!(thrown instanceof Refusal)) throw thrown;
      const { status, message, retryAfterMs } = thrown;
      return { status, body: { message, code: status }, retryAfterMs, dateMs };
    }
  }

  /** Sends all past and future changes after `from`. Returns a function that ends the watch. */
  watch(path: string, from: string, watcher: ServerWatcher): () => void {
    const { collection } = this.#target(path);
    const version = Number(from);
    const isCold = this.#coldCount > 0;
    if (isCold) this.#coldCount -= 1;
    if (isCold || version < this.#compactedVersion) {
      if (isCold) watcher.onEnd(429, 1000);
      else watcher.onEnd(410);
      return () => undefined;
    }
    for (const event of collection.eventsAfter(version)) watcher.onEvent(event);
    this.#watchers.set(watcher, collection);
    return () => {
      this.#watchers.delete(watcher);
    };
  }

  /** Discards the history. Watches and lists that began in it cannot continue. */
  compact(): void {
    this.#compactedVersion = this.#version;
    for (const collection of this.#collections.values()) collection.forgetEvents();
  }

  /** Writes every object back unchanged, with a new version, as a new encryption key requires. */
  rewriteObjects(): void {
    for (const collection of this.#collections.values()) {
      for (const object of [...collection.objects.values()]) {
        this.#tell(collection, "MODIFIED", object);
      }
    }
  }

  /** Ends all watches, as when the server ends. */
  endWatches(why: number | string): void {
    const watchers = [...this.#watchers.keys()];
    this.#watchers.clear();
    for (const watcher of watchers) watcher.onEnd(why);
  }

  /** `kubectl delete crd`: its objects go with it. */
  removeDefinition(plural: string): void {
    this.#removeAll((key) => key.endsWith(`/${plural}`));
    this.#removedPlurals.add(plural);
  }

  /** `kubectl delete namespace`. */
  removeNamespace(namespace: string): void {
    this.#removeAll((key) => key.includes(`/namespaces/${namespace}/`));
    this.#removedNamespaces.add(namespace);
  }

  backup(): Backup {
    const objects = new Map(
      [...this.#collections].map(([key, { objects: all }]) => [key, new Map(all)]),
    );
    return { version: this.#version, objects };
  }

  /** Restores etcd from a backup. `bumpBy` acts like `etcdutl --bump-revision`. */
  restore({ version, objects }: Backup, bumpBy = 0): void {
    this.#version = version + bumpBy;
    for (const [key, collection] of this.#collections) {
      collection.replace(objects.get(key) ?? new Map());
    }
    this.#compactedVersion = bumpBy > 0 ? this.#version : 0;
    this.endWatches("closed by the server");
  }

  #removeAll(isGone: (key: string) => boolean): void {
    for (const [key, collection] of this.#collections) {
      if (!isGone(key)) continue;
      for (const object of [...collection.objects.values()]) this.#remove(collection, object);
    }
  }

  #dispatch(method: KubeMethod, path: string, text: string | undefined): Answered {
    if (path === reviewsPath) return { status: 201, body: { status: { allowed: true } } };
    const target = this.#target(path);
    if (method === "GET") {
      return { status: 200, body: target.name === "" ? this.#list(target) : this.#get(target) };
    }
    if (text !== undefined && Buffer.byteLength(text) > requestBytesMax) {
      throw new Refusal(413, `Request entity too large: limit is ${String(requestBytesMax)}`);
    }
    const sent = (text === undefined ? {} : JSON.parse(text)) as Sent;
    switch (method) {
      case "POST":
        return { status: 201, body: this.#create(target, sent) };
      case "PUT":
        return this.#put(target, sent);
      case "PATCH":
        return { status: 200, body: this.#patch(target, sent) };
      case "DELETE":
        return { status: 200, body: this.#delete(target, sent) };
    }
  }

  #target(path: string): Target {
    const { pathname, searchParams: query } = new URL(path, "http://server");
    const match = /^\/(.+)\/namespaces\/([^/]+)\/([^/]+)(?:\/([^/]+)(\/status)?)?$/.exec(pathname);
    const [, group = "", namespace = "", plural = "", name = "", status = ""] = match ?? [];
    const resource = resources.find((one) => one.group === group && one.plural === plural);
    const isStatus = status !== "";
    const isThere = resource !== undefined && !this.#removedPlurals.has(plural);
    if (!isThere || (isStatus && !resource.hasStatus)) throw new Refusal(404, "404 page not found");
    const key = `/${group}/namespaces/${namespace}/${plural}`;
    const collection = this.#collections.get(key) ?? new Collection(key, namespace);
    this.#collections.set(key, collection);
    return { resource, collection, name: decodeURIComponent(name), isStatus, query };
  }

  #get(target: Target): StoredObject {
    const { collection, name, query } = target;
    // Version 0 is served from a cache, which may be stale.
    if (query.get("resourceVersion") === "0") return collection.former(name) ?? found(target);
    return found(target);
  }

  #list({ collection, query }: Target): KubeBody {
    const page = query.get("continue") ?? "";
    if (page !== "") return collection.nextPage(page, this.#compactedVersion);
    return collection.list(query, this.#version);
  }

  #checkNamespace(namespace: string, name: string): void {
    if (this.#removedNamespaces.has(namespace)) {
      throw new Refusal(404, `namespaces "${namespace}" not found`);
    }
    if (this.terminatingNamespaces.has(namespace)) {
      const why = `in namespace ${namespace} because it is being terminated`;
      throw new Refusal(403, `"${name}" is forbidden: unable to create new content ${why}`);
    }
  }

  #create({ resource, collection, query }: Target, sent: Sent): StoredObject {
    const { generateName, name: asked } = (sent.metadata ?? {}) as Record<string, string>;
    const { resourceVersion = "" } = sent.metadata ?? {};
    this.#uids += 1;
    const name = asked ?? `${generateName ?? ""}${this.#uids.toString(36).padStart(5, "0")}`;
    this.#checkNamespace(collection.namespace, name);
    if (resourceVersion !== "") {
      throw new Refusal(500, "resourceVersion should not be set on objects to be created");
    }
    if (!/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(name) || name.length > 253) {
      throw invalid(resource, name, `metadata.name: Invalid value: "${name}"`);
    }
    const fields = accepted(resource, { ...sent, metadata: { ...sent.metadata, name } }, undefined);
    if (collection.objects.has(name)) {
      throw new Refusal(409, `${resource.plural} "${name}" already exists`);
    }
    const { labels, annotations, finalizers } = sent.metadata ?? {};
    const uid = `00000000-0000-4000-8000-${this.#uids.toString(16).padStart(12, "0")}`;
    const metadata = {
      name,
      namespace: collection.namespace,
      uid,
      ...defined({ labels, annotations, finalizers }),
      creationTimestamp: this.#now(),
      ...(resource.schema !== undefined && { generation: 1 }),
      ...(resource.hasStatus && { managedFields: withManager([], query) }),
    };
    if (resource.hasStatus) delete fields["status"];
    if (query.has("dryRun")) return { ...fields, metadata: { ...metadata, resourceVersion: "" } };
    return this.#store(collection, "ADDED", { ...fields, metadata });
  }

  #put(target: Target, sent: Sent): Answered {
    const { resource, collection, name } = target;
    const { resourceVersion = "", name: named = name } = sent.metadata ?? {};
    if (named !== name) {
      const text = `the name of the object (${named}) does not match the name on the URL (${name})`;
      throw new Refusal(400, text);
    }
    // Like a real server, this creates a missing Lease regardless of the requested version.
    if (resource.plural === "leases" && !collection.objects.has(name)) {
      const metadata = { ...sent.metadata, name, resourceVersion: "" };
      return { status: 201, body: this.#create(target, { ...sent, metadata }) };
    }
    const old = found(target);
    if (resourceVersion === "") {
      throw invalid(resource, name, "metadata.resourceVersion: must be specified for an update");
    }
    return { status: 200, body: this.#update(target, old, sent) };
  }

  #patch(target: Target, sent: Sent): StoredObject {
    const old = found(target);
    return this.#update(target, old, mergePatch(old, sent) as Sent);
  }

  #update(target: Target, old: StoredObject, sent: Sent): StoredObject {
    const { resource, collection, isStatus, query } = target;
    mustBeNewest(resource, old, sent);
    const { status } = sent;
    const wanted = isStatus
      ? { ...old, ...defined({ status }) }
      : { ...sent, ...(resource.hasStatus && { status: old.status }) };
    const fields = accepted(resource, wanted, old);
    const metadata = isStatus ? old.metadata : changedMetadata(resource, old.metadata, sent);
    const isSameContent = isSame(contentOf(fields, resource), contentOf(old, resource));
    const isNewSpec = !isSameContent && !isStatus;
    const generation = (old.metadata.generation ?? 0) + (isNewSpec ? 1 : 0);
    const { managedFields } = old.metadata as { readonly managedFields?: unknown };
    const changed = {
      ...fields,
      metadata: {
        ...metadata,
        ...(resource.schema !== undefined && { generation }),
        ...(isNewSpec &&
          resource.hasStatus && { managedFields: withManager(managedFields, query) }),
      },
    } as StoredObject;
    if (old.metadata.deletionTimestamp !== undefined && (metadata.finalizers ?? []).length === 0) {
      this.#remove(collection, old);
      return changed;
    }
    // A write without a change creates no new version.
    if (isSame(changed, old)) return old;
    return this.#store(collection, "MODIFIED", changed);
  }

  #delete(target: Target, sent: Sent): KubeBody {
    const { resource, collection } = target;
    const old = found(target);
    const { uid, resourceVersion } = (sent["preconditions"] ?? {}) as KubeMetadata;
    const isMeant =
      (uid ?? old.metadata.uid) === old.metadata.uid &&
      (resourceVersion ?? old.metadata.resourceVersion) === old.metadata.resourceVersion;
    if (!isMeant) {
      const text = `Operation cannot be fulfilled on ${resource.kind} "${old.metadata.name}": `;
      throw new Refusal(409, `${text}the precondition does not match`);
    }
    if ((old.metadata.finalizers ?? []).length === 0) {
      this.#remove(collection, old);
      return { metadata: {} };
    }
    if (old.metadata.deletionTimestamp !== undefined) return old;
    const generation = (old.metadata.generation ?? 0) + 1;
    const metadata = { ...old.metadata, deletionTimestamp: this.#now(), generation };
    return this.#store(collection, "MODIFIED", { ...old, metadata });
  }

  #store(collection: Collection, type: ObjectEvent["type"], object: KubeBody): StoredObject {
    if (this.isFull) throw new Refusal(500, "etcdserver: mvcc: database space exceeded");
    if (JSON.stringify(object).length > etcdBytesMax) {
      throw new Refusal(500, "etcdserver: request is too large");
    }
    return this.#tell(collection, type, object as StoredObject);
  }

  #remove(collection: Collection, object: StoredObject): void {
    this.#tell(collection, "DELETED", object);
  }

  #tell(collection: Collection, type: ObjectEvent["type"], content: StoredObject): StoredObject {
    this.#version += 1;
    const metadata = { ...content.metadata, resourceVersion: String(this.#version) };
    const object = { ...content, metadata };
    const event = { type, version: this.#version, path: collection.path, object };
    collection.apply(event);
    this.onStored(event);
    for (const [watcher, followed] of [...this.#watchers]) {
      if (followed === collection) watcher.onEvent(event);
    }
    return object;
  }

  #now(): string {
    return new Date(this.#wallMs()).toISOString().replace(/\.\d+Z/, "Z");
  }
}

interface Answered {
  readonly status: number;
  readonly body: KubeBody;
}

function found({ resource, collection, name }: Target): StoredObject {
  const object = collection.objects.get(name);
  if (object === undefined) throw new Refusal(404, `${resource.plural} "${name}" not found`);
  return object;
}

/** A write must name the version that it replaces. */
function mustBeNewest({ plural }: Resource, { metadata }: StoredObject, sent: Sent): void {
  const { uid = metadata.uid, resourceVersion } = sent.metadata ?? {};
  if (resourceVersion === metadata.resourceVersion && uid === metadata.uid) return;
  const text = `Operation cannot be fulfilled on ${plural} "${metadata.name}": `;
  throw new Refusal(409, `${text}the object has been modified`);
}

/** The fields that are stored, apart from the metadata. */
function accepted(resource: Resource, sent: Sent, old: unknown): Record<string, unknown> {
  const { metadata, ...fields } = sent;
  if (resource.schema === undefined) return fields;
  const { apiVersion, kind } = fields;
  const [, group = "", version = ""] = resource.group.split("/");
  if (apiVersion !== `${group}/${version}` || kind !== resource.kind) {
    throw new Refusal(400, `the object is no ${resource.kind} of ${group}/${version}`);
  }
  const pruned = prune(resource.schema, fields) as Record<string, unknown>;
  const problem = problemOf(resource.schema, pruned, old);
  if (problem !== undefined) throw invalid(resource, metadata?.name ?? "", problem);
  return { apiVersion, kind, ...pruned };
}

function changedMetadata(
  resource: Resource,
  old: StoredObject["metadata"],
  sent: Sent,
): typeof old {
  const { labels, annotations, finalizers } = sent.metadata ?? {};
  const isNew = (one: string): boolean => !(old.finalizers ?? []).includes(one);
  if (old.deletionTimestamp !== undefined && (finalizers ?? []).some(isNew)) {
    const text = "metadata.finalizers: Forbidden: no new finalizers can be added";
    throw invalid(resource, old.name, `${text} if the object is being deleted`);
  }
  return defined({ ...old, labels, annotations, finalizers }) as typeof old;
}

function invalid({ kind }: Resource, name: string, problem: string): Refusal {
  return new Refusal(422, `${kind} "${name}" is invalid: ${problem}`);
}

/** Returns the fields whose change increments the generation. */
function contentOf(object: object, { hasStatus }: Resource): object {
  const { spec, status } = object as KubeBody;
  return hasStatus ? { spec } : { spec, status };
}

/** Applies a JSON merge patch: null removes, objects are merged, and other values replace. */
function mergePatch(target: unknown, patch: unknown): unknown {
  if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
  const isMerged = typeof target === "object" && target !== null && !Array.isArray(target);
  const merged: Record<string, unknown> = isMerged ? { ...target } : {};
  for (const [name, value] of Object.entries(patch)) {
    const next = value === null ? undefined : mergePatch(merged[name], value);
    if (next === undefined) Reflect.deleteProperty(merged, name);
    else merged[name] = next;
  }
  return merged;
}

function defined<T extends object>(fields: T): Partial<T> {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as Partial<T>;
}

/** Ignores the order of fields. */
function isSame(one: unknown, other: unknown): boolean {
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) {
    return one === other;
  }
  const names = new Set([...Object.keys(one), ...Object.keys(other)]);
  return [...names].every((name) =>
    isSame((one as Record<string, unknown>)[name], (other as Record<string, unknown>)[name]),
  );
}
