/**
 * A model (fake) of the Kubernetes API server and its etcd, with requests and watches. It enforces
 * each rule on which the masters depend. test/e2e/kubernetes/api-server.suite.ts runs the same tests
 * against the model and a real server. Delays and losses are modelled in model-client.ts.
 */
import { isJsonObject } from "../../../src/common/base/canonical-json.js";
import type {
  KubeResponse,
  KubeBody,
  KubeMetadata,
  KubeMethod,
} from "../../../src/master/kubernetes/client/types.js";
import { Collection, StatusError, type ObjectEvent, type StoredObject } from "./collection.js";
import { withManager } from "./managed-fields.js";
import { resources, type Resource } from "./resources.js";
import { validationError, prune } from "./schema.js";

/** Size limits of a request and of a stored object, as in a real server. */
const requestBytesMax = 3 * 1024 * 1024;
const etcdBytesMax = 1.5 * 1024 * 1024;

/** Number of watches that a server rejects after its start, while it fills its cache. */
const watchesRejectedAtStartCount = 3;

/** Path for permission checks. The model permits everything. */
const accessReviewsPath = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

/** The parsed path of a request. `name` is empty if the path names a collection. */
interface Target {
  readonly resource: Resource;
  readonly collection: Collection;
  readonly name: string;
  /** True if the path names the `status` subresource. */
  readonly isStatus: boolean;
  readonly query: URLSearchParams;
}

type RequestBody = Record<string, unknown> & { readonly metadata?: KubeMetadata };

type StoredMetadata = StoredObject["metadata"];
type StatusAndBody = Pick<KubeResponse, "status" | "body">;

export interface ServerWatcher {
  onEvent(event: ObjectEvent): void;
  /** `why` is an HTTP status or the text of a connection error. */
  onEnd(why: number | string, retryAfterMs?: number): void;
}

/** The contents of etcd at one moment. */
export interface Backup {
  readonly version: number;
  /** Objects by the path of their collection, then by name. */
  readonly objects: ReadonlyMap<string, ReadonlyMap<string, StoredObject>>;
}

export class ModelServer {
  readonly #wallMs: () => number;
  readonly #collections = new Map<string, Collection>(); // By URL path.
  readonly #collectionByWatcher = new Map<ServerWatcher, Collection>();
  readonly #removedPlurals = new Set<string>(); // See `removeDefinition`.
  /** Namespaces that are being deleted, and still have their objects. */
  readonly terminatingNamespaces: Set<string> = new Set();
  readonly #removedNamespaces = new Set<string>();
  readonly #resetListeners = new Set<() => void>();
  /** Requests that wait for etcd. Undefined while etcd responds. */
  #stalledRequests: (() => void)[] | undefined;
  #isDown = false;
  /** Number of `holdDown` calls that still keep the server stopped. */
  #holdsCount = 0;
  /** Number of upcoming watches that get status 429. */
  #watchesToRejectCount = 0;
  #version = 100; // The initial value is arbitrary.
  #compactedVersion = 0;
  #uidCounter = 0;
  /** Number of upcoming requests that get status 429. */
  requestsToThrottleCount = 0;
  /** `ModelClient` drops each POST of a QuidditchLog sent at or before this time. Default: none. */
  dropsLogCreatesSentUntilMs: number = Number.NEGATIVE_INFINITY;
  retryAfterMs = 1000; // Sent with status 429 to throttled requests.
  /** True while etcd has reached its quota and rejects writes. */
  isEtcdFull = false;
  /** Set by `ModelClient` before each request, for use in `onStored`. Infinity before the first. */
  currentRequestSentMs: number = Number.POSITIVE_INFINITY;
  /** Called whenever an object is written or deleted. */
  onStored: (event: ObjectEvent) => void = () => undefined;

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  /** The resource version of the last change. */
  get version(): number {
    return this.#version;
  }

  /** True while the server refuses connections. */
  get isDown(): boolean {
    return this.#isDown;
  }

  /** Calls `listener` when connections break. Returns a function that unsubscribes. */
  onReset(listener: () => void): () => void {
    this.#resetListeners.add(listener);
    return () => {
      this.#resetListeners.delete(listener);
    };
  }

  /** Stops the API server. Requests that wait for etcd are lost. etcd keeps its data. */
  stop(): void {
    this.#isDown = true;
    if (this.#stalledRequests !== undefined) this.#stalledRequests = [];
    this.#collectionByWatcher.clear();
    for (const reset of [...this.#resetListeners]) reset();
  }

  /** Restarts the server. Like a real one, it rejects the first watches with status 429. */
  start(): void {
    if (this.#holdsCount > 0) return;
    this.#isDown = false;
    this.#watchesToRejectCount = watchesRejectedAtStartCount;
  }

  /** Stops the server, and ignores `start` until the returned function restarts it. */
  holdDown(): () => void {
    this.stop();
    this.#holdsCount += 1;
    return () => {
      this.#holdsCount -= 1;
      this.start();
    };
  }

  /** Pauses etcd, so that requests wait until `resumeEtcd`. */
  stallEtcd(): void {
    this.#stalledRequests ??= [];
  }

  resumeEtcd(): void {
    const waiting = this.#stalledRequests ?? [];
    this.#stalledRequests = undefined;
    for (const request of waiting) request();
  }

  /** Calls `request` now, or after `resumeEtcd` if etcd is stalled. */
  whenEtcdResponds(request: () => void): void {
    if (this.#stalledRequests === undefined) request();
    else this.#stalledRequests.push(request);
  }

  /** Handles a request at once, even while the server is stopped or etcd is stalled. */
  respond(method: KubeMethod, path: string, bodyJson?: string): KubeResponse {
    // The Date header has whole seconds.
    const dateMs = Math.floor(this.#wallMs() / 1000) * 1000;
    try {
      if (this.requestsToThrottleCount > 0) {
        this.requestsToThrottleCount -= 1;
        throw new StatusError(429, "Too many requests, please try again later.", this.retryAfterMs);
      }
      return { ...this.#dispatch(method, path, bodyJson), retryAfterMs: 0, dateMs };
    } catch (thrown) {
      if (!(thrown instanceof StatusError)) throw thrown;
      const { status, message, retryAfterMs } = thrown;
      return { status, body: { message, code: status }, retryAfterMs, dateMs };
    }
  }

  /** Sends all changes after `fromVersion`. Returns a function that ends the watch. */
  watch(path: string, fromVersion: string, watcher: ServerWatcher): () => void {
    const { collection } = this.#parsePath(path);
    const version = Number(fromVersion);
    if (this.#watchesToRejectCount > 0) {
      this.#watchesToRejectCount -= 1;
      watcher.onEnd(429, 1000); // Retry after 1 s.
      return () => undefined;
    }
    if (version < this.#compactedVersion) {
      watcher.onEnd(410);
      return () => undefined;
    }
    for (const event of collection.eventsAfter(version)) watcher.onEvent(event);
    this.#collectionByWatcher.set(watcher, collection);
    return () => {
      this.#collectionByWatcher.delete(watcher);
    };
  }

  /** Discards the history. Watches and paged lists of older versions then get status 410. */
  compact(): void {
    this.#compactedVersion = this.#version;
    for (const collection of this.#collections.values()) collection.forgetEvents();
  }

  /** Rewrites every object unchanged with a new version, as after an encryption key rotation. */
  rewriteObjects(): void {
    for (const collection of this.#collections.values()) {
      for (const object of [...collection.objects.values()]) {
        this.#commit(collection, "MODIFIED", object);
      }
    }
  }

  /** Ends all watches, as at a shutdown of the server. */
  endWatches(why: number | string): void {
    const watchers = [...this.#collectionByWatcher.keys()];
    this.#collectionByWatcher.clear();
    for (const watcher of watchers) watcher.onEnd(why);
  }

  /** Acts like `kubectl delete crd`, which also deletes all objects of that kind. */
  removeDefinition(plural: string): void {
    this.#deleteObjectsIn((path) => path.endsWith(`/${plural}`));
    this.#removedPlurals.add(plural);
  }

  /** Acts like `kubectl delete namespace`, which also deletes all objects in it. */
  removeNamespace(namespace: string): void {
    this.#deleteObjectsIn((path) => path.includes(`/namespaces/${namespace}/`));
    this.#removedNamespaces.add(namespace);
  }

  backup(): Backup {
    const objects = new Map<string, Map<string, StoredObject>>();
    for (const [path, stored] of this.#collections) objects.set(path, new Map(stored.objects));
    return { version: this.#version, objects };
  }

  /** Restores etcd. `bumpBy` raises the resource version, like `etcdutl --bump-revision`. */
  restore({ version, objects }: Backup, bumpBy = 0): void {
    this.#version = version + bumpBy;
    for (const [path, collection] of this.#collections) {
      collection.replace(objects.get(path) ?? new Map());
    }
    this.#compactedVersion = bumpBy > 0 ? this.#version : 0;
    this.endWatches("closed by the server");
  }

  #deleteObjectsIn(matchesPath: (path: string) => boolean): void {
    for (const [path, collection] of this.#collections) {
      if (!matchesPath(path)) continue;
      for (const object of [...collection.objects.values()]) {
        this.#commit(collection, "DELETED", object);
      }
    }
  }

  #dispatch(method: KubeMethod, path: string, bodyJson: string | undefined): StatusAndBody {
    if (path === accessReviewsPath) return { status: 201, body: { status: { allowed: true } } };
    const target = this.#parsePath(path);
    if (method === "GET") {
      return { status: 200, body: target.name === "" ? this.#list(target) : this.#get(target) };
    }
    if (bodyJson !== undefined && Buffer.byteLength(bodyJson) > requestBytesMax) {
      throw new StatusError(413, `Request entity too large: limit is ${String(requestBytesMax)}`);
    }
    const body = (bodyJson === undefined ? {} : JSON.parse(bodyJson)) as RequestBody;
    switch (method) {
      case "POST":
        return { status: 201, body: this.#create(target, body) };
      case "PUT":
        return this.#put(target, body);
      case "PATCH":
        return { status: 200, body: this.#patch(target, body) };
      case "DELETE":
        return { status: 200, body: this.#delete(target, body) };
    }
  }

  #parsePath(path: string): Target {
    const { pathname, searchParams: query } = new URL(path, "http://server");
    // /GROUP/namespaces/NAMESPACE/PLURAL[/NAME[/status]], where GROUP is like `api/v1`.
    const match = /^\/(.+)\/namespaces\/([^/]+)\/([^/]+)(?:\/([^/]+)(\/status)?)?$/.exec(pathname);
    const [, group = "", namespace = "", plural = "", name = "", status = ""] = match ?? [];
    const resource = resources.find(
      (known) => known.groupVersionPath === group && known.plural === plural,
    );
    const isStatus = status !== "";
    const isServed = resource !== undefined && !this.#removedPlurals.has(plural);
    if (!isServed || (isStatus && !resource.hasStatus))
      throw new StatusError(404, "404 page not found");
    const prefix = `/${group}/namespaces/${namespace}/${plural}`;
    const collection = this.#collections.get(prefix) ?? new Collection(prefix, namespace);
    this.#collections.set(prefix, collection);
    return { resource, collection, name: decodeURIComponent(name), isStatus, query };
  }

  #get(target: Target): StoredObject {
    const { collection, name, query } = target;
    // Version 0 permits a stale read from the server's cache.
    if (query.get("resourceVersion") === "0")
      return collection.previousVersion(name) ?? existingObject(target);
    return existingObject(target);
  }

  #list({ collection, query }: Target): KubeBody {
    const token = query.get("continue") ?? "";
    if (token !== "") return collection.nextPage(token, this.#compactedVersion);
    return collection.list(query, this.#version);
  }

  #checkNamespaceIsActive(namespace: string, name: string): void {
    if (this.#removedNamespaces.has(namespace)) {
      throw new StatusError(404, `namespaces "${namespace}" not found`);
    }
    if (this.terminatingNamespaces.has(namespace)) {
      const why = `in namespace ${namespace} because it is being terminated`;
      throw new StatusError(403, `"${name}" is forbidden: unable to create new content ${why}`);
    }
  }

  #create({ resource, collection, query }: Target, body: RequestBody): StoredObject {
    const {
      name = "",
      resourceVersion = "",
      labels,
      annotations,
      finalizers,
    } = body.metadata ?? {};
    this.#uidCounter += 1;
    this.#checkNamespaceIsActive(collection.namespace, name);
    if (resourceVersion !== "") {
      throw new StatusError(500, "resourceVersion should not be set on objects to be created");
    }
    const isDnsName = /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(name) && name.length <= 253;
    if (!isDnsName) {
      throw invalidError(resource, name, `metadata.name: Invalid value: "${name}"`);
    }
    const fields = validatedFields(resource, body);
    if (collection.objects.has(name)) {
      throw new StatusError(409, `${resource.plural} "${name}" already exists`);
    }
    const uid = `00000000-0000-4000-8000-${this.#uidCounter.toString(16).padStart(12, "0")}`;
    const metadata = {
      name,
      namespace: collection.namespace,
      uid,
      ...withoutUndefined({ labels, annotations, finalizers }),
      creationTimestamp: this.#timestamp(),
      ...(isCustom(resource) && { generation: 1 }),
      ...(resource.hasStatus && { managedFields: withManager([], query) }),
    };
    if (resource.hasStatus) delete fields["status"]; // Only a write to `/status` can set it.
    if (query.has("dryRun")) return { ...fields, metadata: { ...metadata, resourceVersion: "" } };
    return this.#commitIfFits(collection, "ADDED", { ...fields, metadata });
  }

  #put(target: Target, body: RequestBody): StatusAndBody {
    const { resource, collection, name } = target;
    const { resourceVersion = "", name: nameInBody = name } = body.metadata ?? {};
    if (nameInBody !== name) {
      const text = `the name of the object (${nameInBody}) does not match`;
      throw new StatusError(400, `${text} the name on the URL (${name})`);
    }
    // Like a real server, this creates a missing Lease regardless of the requested version.
    if (resource.plural === "leases" && !collection.objects.has(name)) {
      const metadata = { ...body.metadata, name, resourceVersion: "" };
      return { status: 201, body: this.#create(target, { ...body, metadata }) };
    }
    const old = existingObject(target);
    if (resourceVersion === "") {
      const problem = "metadata.resourceVersion: must be specified for an update";
      throw invalidError(resource, name, problem);
    }
    return { status: 200, body: this.#update(target, old, body) };
  }

  #patch(target: Target, body: RequestBody): StoredObject {
    const old = existingObject(target);
    return this.#update(target, old, mergePatch(old, body) as RequestBody);
  }

  #update(target: Target, old: StoredObject, body: RequestBody): StoredObject {
    const { resource, collection, isStatus, query } = target;
    checkVersion(resource, old, body);
    const { status } = body;
    // With a status subresource, a write changes either the status or the rest, never both.
    const requested = isStatus
      ? { ...old, ...withoutUndefined({ status }) }
      : { ...body, ...(resource.hasStatus && { status: old.status }) };
    const fields = validatedFields(resource, requested, old);
    const metadata = isStatus ? old.metadata : changedMetadata(resource, old.metadata, body);
    const oldContent = generationFields(old, resource);
    const isSameContent = isDeepEqual(generationFields(fields, resource), oldContent);
    const isNewGeneration = !isSameContent && !isStatus;
    const generation = (old.metadata.generation ?? 0) + (isNewGeneration ? 1 : 0);
    const { managedFields } = old.metadata as { readonly managedFields?: unknown };
    const changed = {
      ...fields,
      metadata: {
        ...metadata,
        ...(isCustom(resource) && { generation }),
        ...(isNewGeneration &&
          resource.hasStatus && { managedFields: withManager(managedFields, query) }),
      },
    } as StoredObject;
    // Removing the last finalizer completes a pending deletion.
    if (old.metadata.deletionTimestamp !== undefined && (metadata.finalizers ?? []).length === 0) {
      this.#commit(collection, "DELETED", old);
      return changed;
    }
    // A write without a change creates no new version.
    if (isDeepEqual(changed, old)) return old;
    return this.#commitIfFits(collection, "MODIFIED", changed);
  }

  #delete(target: Target, body: RequestBody): KubeBody {
    const { resource, collection } = target;
    const old = existingObject(target);
    const { uid, resourceVersion } = (body["preconditions"] ?? {}) as KubeMetadata;
    const meetsPreconditions =
      (uid ?? old.metadata.uid) === old.metadata.uid &&
      (resourceVersion ?? old.metadata.resourceVersion) === old.metadata.resourceVersion;
    if (!meetsPreconditions) {
      const text = `Operation cannot be fulfilled on ${resource.kind} "${old.metadata.name}": `;
      throw new StatusError(409, `${text}the precondition does not match`);
    }
    if ((old.metadata.finalizers ?? []).length === 0) {
      this.#commit(collection, "DELETED", old);
      return { metadata: {} };
    }
    if (old.metadata.deletionTimestamp !== undefined) return old;
    const generation = (old.metadata.generation ?? 0) + 1;
    const metadata = { ...old.metadata, deletionTimestamp: this.#timestamp(), generation };
    return this.#commitIfFits(collection, "MODIFIED", { ...old, metadata });
  }

  #commitIfFits(collection: Collection, type: ObjectEvent["type"], object: KubeBody): StoredObject {
    if (this.isEtcdFull) throw new StatusError(500, "etcdserver: mvcc: database space exceeded");
    if (JSON.stringify(object).length > etcdBytesMax) {
      throw new StatusError(500, "etcdserver: request is too large");
    }
    return this.#commit(collection, type, object as StoredObject);
  }

  /** Stores a change with the next resource version, and notifies the watchers. */
  #commit(collection: Collection, type: ObjectEvent["type"], content: StoredObject): StoredObject {
    this.#version += 1;
    const metadata = { ...content.metadata, resourceVersion: String(this.#version) };
    const object = { ...content, metadata };
    const event = { type, version: this.#version, path: collection.path, object };
    collection.apply(event);
    this.onStored(event);
    for (const [watcher, watched] of [...this.#collectionByWatcher]) {
      if (watched === collection) watcher.onEvent(event);
    }
    return object;
  }

  #timestamp(): string {
    return new Date(this.#wallMs()).toISOString().replace(/\.\d+Z/, "Z");
  }
}

/** Returns true for a custom resource, and false for a built-in kind such as Lease. */
function isCustom(resource: Resource): boolean {
  return resource.schema !== undefined;
}

function existingObject({ resource, collection, name }: Target): StoredObject {
  const object = collection.objects.get(name);
  if (object === undefined) throw new StatusError(404, `${resource.plural} "${name}" not found`);
  return object;
}

/** Throws status 409 if the body's version or UID differs from the stored one. */
function checkVersion({ plural }: Resource, { metadata }: StoredObject, body: RequestBody): void {
  const { uid = metadata.uid, resourceVersion } = body.metadata ?? {};
  if (resourceVersion === metadata.resourceVersion && uid === metadata.uid) return;
  const text = `Operation cannot be fulfilled on ${plural} "${metadata.name}": `;
  throw new StatusError(409, `${text}the object has been modified`);
}

/** Validates an object, and returns the fields to store, without the metadata. */
function validatedFields(
  resource: Resource,
  body: RequestBody,
  old?: unknown,
): Record<string, unknown> {
  const { metadata, ...fields } = body;
  if (resource.schema === undefined) return fields; // Built-in kinds are not validated.
  const { apiVersion, kind } = fields;
  const [, group = "", version = ""] = resource.groupVersionPath.split("/"); // apis/GROUP/VERSION
  if (apiVersion !== `${group}/${version}` || kind !== resource.kind) {
    throw new StatusError(400, `the object is no ${resource.kind} of ${group}/${version}`);
  }
  const pruned = prune(resource.schema, fields) as Record<string, unknown>;
  const problem = validationError(resource.schema, pruned, old);
  if (problem !== undefined) throw invalidError(resource, metadata?.name ?? "", problem);
  return { apiVersion, kind, ...pruned };
}

/** Returns `old` with the labels, annotations and finalizers of `body`. */
function changedMetadata(
  resource: Resource,
  old: StoredMetadata,
  body: RequestBody,
): StoredMetadata {
  const { labels, annotations, finalizers } = body.metadata ?? {};
  const isNew = (finalizer: string): boolean => !(old.finalizers ?? []).includes(finalizer);
  if (old.deletionTimestamp !== undefined && (finalizers ?? []).some(isNew)) {
    const text = "metadata.finalizers: Forbidden: no new finalizers can be added";
    throw invalidError(resource, old.name, `${text} if the object is being deleted`);
  }
  return withoutUndefined({ ...old, labels, annotations, finalizers }) as StoredMetadata;
}

function invalidError({ kind }: Resource, name: string, problem: string): StatusError {
  return new StatusError(422, `${kind} "${name}" is invalid: ${problem}`);
}

/** Returns the fields whose change increments the generation. */
function generationFields(object: object, { hasStatus }: Resource): object {
  const { spec, status } = object as KubeBody;
  return hasStatus ? { spec } : { spec, status };
}

/** Applies a JSON merge patch: null removes, objects are merged, and other values replace. */
function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isJsonObject(patch)) return patch;
  const merged: Record<string, unknown> = isJsonObject(target) ? { ...target } : {};
  for (const [name, value] of Object.entries(patch)) {
    const next = value === null ? undefined : mergePatch(merged[name], value);
    if (next === undefined) Reflect.deleteProperty(merged, name);
    else merged[name] = next;
  }
  return merged;
}

function withoutUndefined<T extends object>(fields: T): Partial<T> {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as Partial<T>;
}

/** Deep equality, in which an undefined field equals a missing one. */
function isDeepEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
  const names = new Set([...Object.keys(a), ...Object.keys(b)]);
  return [...names].every((name) => isDeepEqual(Reflect.get(a, name), Reflect.get(b, name)));
}
