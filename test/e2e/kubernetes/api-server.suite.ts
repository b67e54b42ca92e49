/**
 * The behaviour that masters expect of the Kubernetes API server. The model and the real server
 * must pass the same tests, so that results from the model are valid.
 */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type {
  KubeResponse,
  KubeApi,
  KubeBody,
  KubeMethod,
} from "../../../src/master/kubernetes/client/types.js";

/** One API server under test, with the project's CustomResourceDefinitions. */
export interface ApiServerFixture {
  readonly api: KubeApi;
  /** Lets time pass until `call` is settled. */
  settle<T>(call: Promise<T>): Promise<T>;
  /** Lets time pass until `probe` is true. */
  until(what: string, probe: () => boolean): Promise<void>;
  /** Forgets all versions but the last one, of everything. */
  compact(): Promise<void>;
  close(): Promise<void>;
}

const custom = "/apis/quidditch.io/v1/namespaces/default";
const logs = `${custom}/quidditchlogs`;
const indices = `${custom}/quidditchindices`;
const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

/** Runs the suite; `open` may take long and is called once. */
export function apiServerContract(name: string, open: () => Promise<ApiServerFixture>): void {
  describe(`the ${name} API server`, () => {
    let fixture: ApiServerFixture;
    beforeAll(async () => {
      fixture = await open();
    }, 60_000);
    afterAll(async () => {
      await fixture.close();
    }, 60_000);
    const call = (method: KubeMethod, path: string, body?: unknown): Promise<KubeResponse> =>
      fixture.settle(fixture.api.call(method, path, { body, timeoutMs: 5000 }));
    const statusOf = async (...request: Parameters<typeof call>): Promise<number> =>
      (await call(...request)).status;
    describeWrites(call, statusOf);
    describeStatus(call);
    describeDeletions(call, statusOf);
    describeLists(call);
    describeWatches(call, () => fixture);
  });
}

type Call = (method: KubeMethod, path: string, body?: unknown) => Promise<KubeResponse>;
type StatusOf = (method: KubeMethod, path: string, body?: unknown) => Promise<number>;

function describeWrites(call: Call, statusOf: StatusOf): void {
  it("gives a new object a resourceVersion, and rejects a second POST with 409", async () => {
    const created = await call("POST", logs, log("create", 1));
    expect(created.status).toBe(201);
    expect(created.body).toMatchObject({ metadata: { generation: 1, name: "create" } });
    expect(Number(created.body.metadata?.resourceVersion)).toBeGreaterThan(0);
    expect(await statusOf("POST", logs, log("create", 2))).toBe(409);
    expect((await call("GET", `${logs}/create`)).body.spec).toEqual({ position: 1, data: "1" });
  });

  it("replaces an object only if the request has its current resourceVersion", async () => {
    const first = versionOf(await call("POST", logs, log("swap", 1)));
    const second = await call("PUT", `${logs}/swap`, log("swap", 2, first));
    expect(second).toMatchObject({ status: 200, body: { metadata: { generation: 2 } } });
    expect(Number(versionOf(second))).toBeGreaterThan(Number(first));
    expect(await statusOf("PUT", `${logs}/swap`, log("swap", 3, first))).toBe(409);
    expect(await statusOf("PUT", `${logs}/swap`, log("swap", 3))).toBe(422);
    expect((await call("GET", `${logs}/swap`)).body.spec).toMatchObject({ position: 2 });
  });

  it("rejects an update that overwrites a stored log entry with different data", async () => {
    const path = `${logs}/older`;
    const old = versionOf(await call("POST", logs, log("older", 5)));
    const version = versionOf(await call("PUT", path, log("older", 6, old)));
    const changed = (spec: object): object => ({ ...log("older", 6, version), spec });
    expect(await statusOf("PUT", path, log("older", 5, version))).toBe(422);
    expect(await statusOf("PUT", path, changed({ position: 6, data: "other" }))).toBe(422);
    expect(await statusOf("PUT", path, log("older", 5, old))).toBe(409);
    expect(await statusOf("PUT", path, log("older", 6, version))).toBe(200);
    expect(await statusOf("PUT", path, changed({ position: 6, data: "" }))).toBe(200);
  });

  it("lets only a newer snapshot overwrite a stored cluster state snapshot", async () => {
    const path = `${custom}/quidditchsnapshots`;
    const spec = { position: 5, chunks: 2, writer: "1", data: "x" };
    const created = await call("POST", path, snapshot("kept", spec));
    const metadata = { resourceVersion: versionOf(created) };
    const put = (changes: object): Promise<number> =>
      statusOf("PUT", `${path}/kept`, snapshot("kept", { ...spec, ...changes }, metadata));
    for (const change of [{ data: "y" }, { chunks: 3 }, { writer: "2" }, { position: 4 }]) {
      expect(await put(change)).toBe(422);
    }
    expect(await put({})).toBe(200);
    expect(await put({ position: 6, data: "y" })).toBe(200);
  });

  it("rejects a change to the number of shards of a QuidditchIndex resource", async () => {
    const created = await call("POST", indices, index("unchanged"));
    const path = `${indices}/unchanged`;
    expect((await call("PUT", path, created.body)).status).toBe(200);
    const metadata = { resourceVersion: versionOf(created) };
    expect(await statusOf("PUT", path, index("unchanged", metadata, { shards: 2 }))).toBe(422);
  });

  it("creates a missing Lease on PUT, but not a missing custom resource", async () => {
    expect(await statusOf("GET", `${logs}/absent`)).toBe(404);
    expect(await statusOf("PUT", `${logs}/absent`, log("absent", 1, "7"))).toBe(404);
    expect(await statusOf("PATCH", `${logs}/absent`, { spec: { position: 1 } })).toBe(404);
    expect(await statusOf("PUT", `${leases}/by-put`, lease("by-put", "7"))).toBe(201);
    expect(await statusOf("PUT", `${leases}/by-put`, lease("by-put", "7"))).toBe(409);
  });

  it("enforces the schema of a custom resource, including the pruning of unknown fields", async () => {
    const odd = (spec: object): object => ({ ...log("odd", 1), spec });
    expect(await statusOf("POST", logs, odd({ position: "one", data: "" }))).toBe(422);
    expect(await statusOf("POST", logs, odd({ position: 0, data: "" }))).toBe(422);
    expect(await statusOf("POST", logs, odd({ position: 1 }))).toBe(422);
    const { body } = await call("POST", logs, odd({ position: 1, data: "", more: true }));
    expect(body.spec).toEqual({ position: 1, data: "" });
    expect(await statusOf("POST", logs, log("Not_a_name", 1))).toBe(422);
    expect(await statusOf("POST", logs, log("versioned", 1, "7"))).toBe(500);
  });

  it("refuses objects that are too large", async () => {
    const sized = (bytes: number): object => ({
      ...log("large", 1),
      spec: { position: 1, data: "x".repeat(bytes) },
    });
    expect(await call("POST", logs, sized(1_600_000))).toMatchObject({
      status: 500,
      body: { message: "etcdserver: request is too large" },
    });
    expect(await statusOf("POST", logs, sized(3_200_000))).toBe(413);
    expect(await statusOf("POST", logs, sized(1_400_000))).toBe(201);
  });

  it("sends a Date header in whole seconds", async () => {
    const { dateMs = Number.NaN } = await call("GET", `${logs}/absent`);
    expect(dateMs % 1000).toBe(0);
  });
}

function describeStatus(call: Call): void {
  it("updates spec and status separately, each through its own path", async () => {
    const created = await call("POST", indices, { ...index("apart"), status: { state: "ERROR" } });
    expect(created.body).toMatchObject({ spec: { replicas: 1, deletionPolicy: "Delete" } });
    expect(created.body.status).toBeUndefined();
    const told = await call("PUT", `${indices}/apart/status`, {
      ...index("apart", { resourceVersion: versionOf(created) }, { shards: 1, replicas: 5 }),
      status: { state: "ACTIVE" },
    });
    expect(told.body).toMatchObject({
      metadata: { generation: 1 },
      spec: { replicas: 1 },
      status: { state: "ACTIVE" },
    });
    const changed = await call("PUT", `${indices}/apart`, {
      ...index("apart", { resourceVersion: versionOf(told) }, { shards: 1, replicas: 5 }),
      status: { state: "ERROR" },
    });
    expect(changed.body).toMatchObject({
      metadata: { generation: 2 },
      spec: { replicas: 5 },
      status: { state: "ACTIVE" },
    });
  });

  it("applies PATCH requests as JSON merge patches", async () => {
    await call("POST", indices, index("merge", { labels: { a: "1", b: "2" } }));
    const status = { state: "ACTIVE", message: "well" };
    await call("PATCH", `${indices}/merge/status`, { status, spec: { replicas: 9 } });
    const told = await call("PATCH", `${indices}/merge/status`, { status: { message: null } });
    expect(told.body).toMatchObject({ spec: { replicas: 1 }, metadata: { generation: 1 } });
    expect(told.body.status).toEqual({ state: "ACTIVE" });
    const labelled = await call("PATCH", `${indices}/merge`, { metadata: { labels: { a: null } } });
    expect(labelled.body.metadata).toMatchObject({ labels: { b: "2" }, generation: 1 });
    const stale = { metadata: { resourceVersion: versionOf(told) }, spec: { replicas: 2 } };
    expect((await call("PATCH", `${indices}/merge`, stale)).status).toBe(409);
  });

  it("keeps the resourceVersion if a write changes nothing", async () => {
    const created = await call("POST", indices, index("same"));
    const again = await call("PATCH", `${indices}/same`, { spec: { replicas: 1 } });
    expect(again).toMatchObject({ status: 200 });
    expect(versionOf(again)).toBe(versionOf(created));
  });
}

function describeDeletions(call: Call, statusOf: StatusOf): void {
  it("deletes an object only if the request's uid and resourceVersion preconditions match", async () => {
    const { body } = await call("POST", logs, log("gone", 1));
    const { uid, resourceVersion } = body.metadata ?? {};
    const path = `${logs}/gone`;
    expect(await statusOf("DELETE", path, { preconditions: { resourceVersion: "1" } })).toBe(409);
    expect(await statusOf("DELETE", path, { preconditions: { uid: "other" } })).toBe(409);
    expect(await statusOf("DELETE", path, { preconditions: { uid, resourceVersion } })).toBe(200);
    expect(await statusOf("DELETE", path)).toBe(404);
    expect(await statusOf("GET", path)).toBe(404);
  });

  it("keeps an object until its last finalizer is removed", async () => {
    const path = `${indices}/held`;
    await call("POST", indices, index("held", { finalizers: ["quidditch.io/index"] }));
    const marked = await call("DELETE", path);
    expect(marked.status).toBe(200);
    expect(marked.body.metadata?.deletionTimestamp).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/);
    expect(versionOf(await call("DELETE", path))).toBe(versionOf(marked));
    const more = { metadata: { finalizers: ["quidditch.io/index", "example.com/more"] } };
    expect(await statusOf("PATCH", path, more)).toBe(422);
    expect(await statusOf("PATCH", path, { spec: { replicas: 2 } })).toBe(200);
    expect(await statusOf("PATCH", path, { metadata: { finalizers: null } })).toBe(200);
    expect(await statusOf("GET", path)).toBe(404);
  });
}

function describeLists(call: Call): void {
  it("returns all pages of a list from the same resourceVersion", async () => {
    for (const at of [1, 2, 3, 4, 5]) await call("POST", leases, lease(`page-${String(at)}`));
    const names: (string | undefined)[] = [];
    const versions = new Set<string | undefined>();
    for (let next: string | undefined = ""; next !== undefined;) {
      const token: string = encodeURIComponent(next);
      const page = await call("GET", `${leases}?limit=2&continue=${token}`);
      expect(page.body.items?.length).toBeLessThanOrEqual(2);
      names.push(...(page.body.items ?? []).map(({ metadata }) => metadata?.name));
      versions.add(page.body.metadata?.resourceVersion);
      next = page.body.metadata?.continue;
      if (next === "") next = undefined;
      if (names.length === 2) await call("POST", leases, lease("page-6"));
    }
    const pages = names.filter((name) => name?.startsWith("page-"));
    expect(pages).toEqual([1, 2, 3, 4, 5].map((at) => `page-${String(at)}`));
    expect(versions.size).toBe(1);
  });

  it("filters a list by label and by name", async () => {
    await call("POST", indices, index("chosen", { labels: { choice: "yes" } }));
    for (const query of ["labelSelector=choice%3Dyes", "fieldSelector=metadata.name%3Dchosen"]) {
      const { body } = await call("GET", `${indices}?${query}`);
      expect(body.items?.map(({ metadata }) => metadata?.name)).toEqual(["chosen"]);
    }
  });
}

/** Records the events of a watch. */
class Heard {
  readonly objects: string[] = [];
  readonly ends: (number | string)[] = [];

  onObject({ metadata, spec }: KubeBody, isDeleted: boolean): void {
    const { position } = spec as { readonly position: number };
    this.objects.push(`${metadata?.name ?? ""} ${isDeleted ? "deleted" : String(position)}`);
  }

  onEnd(why: number | string): void {
    this.ends.push(why);
  }
}

function describeWatches(call: Call, fixture: () => ApiServerFixture): void {
  it("streams all changes after the resourceVersion of a watch, in order", async () => {
    const { body } = await call("GET", `${logs}?limit=1`);
    const from = body.metadata?.resourceVersion ?? "";
    const first = versionOf(await call("POST", logs, log("watched", 1)));
    const heard = new Heard();
    const stop = fixture().api.watch(logs, from, heard);
    await call("PUT", `${logs}/watched`, log("watched", 2, first));
    await call("DELETE", `${logs}/watched`);
    const told = ["watched 1", "watched 2", "watched deleted"];
    await fixture().until("all is told", () => heard.objects.length >= told.length);
    expect(heard.objects).toEqual(told);
    stop();
    expect(heard.ends).toEqual(["stopped"]);
  });

  it("returns 410 for a watch or a list that continues from a compacted resourceVersion", async () => {
    const from = versionOf(await call("POST", logs, log("forgotten", 1)));
    const page = await call("GET", `${logs}?limit=1`);
    await call("POST", logs, log("forgotten-too", 1));
    await fixture().compact();
    const heard = new Heard();
    // A server that has just started responds with 429 until it is ready.
    for (let why: number | string | undefined = 429; why === 429; why = heard.ends.at(-1)) {
      const endsCount = heard.ends.length;
      fixture().api.watch(logs, from, heard);
      await fixture().until("it ended", () => heard.ends.length > endsCount);
    }
    expect(heard.objects).toEqual([]);
    expect(heard.ends.at(-1)).toBe(410);
    const token = encodeURIComponent(page.body.metadata?.continue ?? "");
    expect((await call("GET", `${logs}?limit=1&continue=${token}`)).status).toBe(410);
  });
}

function versionOf({ body }: KubeResponse): string {
  return body.metadata?.resourceVersion ?? "";
}

function log(name: string, position: number, resourceVersion?: string): object {
  return {
    apiVersion: "quidditch.io/v1",
    kind: "QuidditchLog",
    metadata: { name, ...(resourceVersion !== undefined && { resourceVersion }) },
    spec: { position, data: String(position) },
  };
}

function snapshot(name: string, spec: object, metadata: object = {}): object {
  const kind = { apiVersion: "quidditch.io/v1", kind: "QuidditchSnapshot" };
  return { ...kind, metadata: { name, ...metadata }, spec };
}

function index(name: string, metadata: object = {}, spec: object = { shards: 1 }): object {
  const kind = { apiVersion: "quidditch.io/v1", kind: "QuidditchIndex" };
  return { ...kind, metadata: { name, ...metadata }, spec };
}

function lease(name: string, resourceVersion?: string): object {
  return {
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    metadata: { name, ...(resourceVersion !== undefined && { resourceVersion }) },
    spec: { holderIdentity: "somebody" },
  };
}
