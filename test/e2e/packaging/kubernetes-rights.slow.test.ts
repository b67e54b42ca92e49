/**
 * The manifests on a real API server: it accepts every object, and the masters' account has the
 * rights that it needs.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { spawnSync } from "node:child_process";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { neededRights } from "../../../src/master/kubernetes/log/access-check.js";
import { KubeClient } from "../../../src/master/kubernetes/client/client.js";
import type { KubeAccess } from "../../../src/master/kubernetes/client/credentials.js";
import type { KubeResponse } from "../../../src/master/kubernetes/client/types.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { runAdmin, type AdminRun } from "../../support/admin-program.js";
import { apiServerSkipReason, RealServer } from "../../support/kubernetes/real-server.js";
import {
  chartFolder,
  helmExecutable,
  manifestsOf,
  helmMissingReason,
  renderedManifests,
  type Manifest,
} from "../../support/manifests.js";
import {
  devnodeProgram,
  eventually,
  freePorts,
  ManagedProcess,
  masterProgram,
} from "../../support/processes.js";

const namespace = "default";
const cluster = "quidditch";
const timeoutMs = 10_000;
const verbs = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];

/** `group/resource`, with an object's name where the right is about that one alone. */
const asked = [
  ...["quidditchlogs", "quidditchsnapshots", "quidditchmasters"].map(
    (one) => `quidditch.io/${one}`,
  ),
  ...["quidditchindices", "quidditchnodes", "quidditchclusters"].flatMap((one) => [
    `quidditch.io/${one}`,
    `quidditch.io/${one}/status`,
  ]),
  ...["coordination.k8s.io/leases", `coordination.k8s.io/leases:${cluster}`],
  ...["/events", "/pods", "/pods/exec", "/secrets", "/configmaps", "/services", "/serviceaccounts"],
  ...["apps/deployments", "apps/statefulsets", "rbac.authorization.k8s.io/roles"],
  "apiextensions.k8s.io/customresourcedefinitions",
];

/** Rights for the user-facing objects in both modes: src/master/kubernetes/objects. */
const viewRights = [
  ...["quidditchindices", "quidditchnodes", "quidditchclusters"].flatMap((one) => [
    ...["list", "watch", "create", "patch"].map((verb) => `${verb} quidditch.io/${one}`),
    `patch quidditch.io/${one}/status`,
  ]),
  ...["delete quidditch.io/quidditchindices", "delete quidditch.io/quidditchnodes"],
  "create /events",
];

/** Rights for the cluster state in Kubernetes mode. */
const stateRights = neededRights.map(
  ({ group, resource, verb, isNamed }) =>
    `${verb} ${group}/${resource}${isNamed ? `:${cluster}` : ""}`,
);

/** Rights that Raft masters need to close an old log: src/master/kubernetes/moving/log-guard.ts. */
const markRights = ["get", "update"].map((verb) => `${verb} coordination.k8s.io/leases:${cluster}`);

/** The right to create any Lease includes the cluster's Lease. */
const impliedRight = `create coordination.k8s.io/leases:${cluster}`;

/**
 * Needed when the log is overwritten, for a snapshot, after 10 s, for a removed node, and after a
 * user has edited an object that only displays state. All others are used at once.
 */
const rareRights = [
  "update quidditch.io/quidditchlogs",
  "update quidditch.io/quidditchmasters",
  ...["create", "delete", "get", "update"].map((verb) => `${verb} quidditch.io/quidditchsnapshots`),
  "delete quidditch.io/quidditchnodes",
  ...["patch quidditch.io/quidditchclusters", "patch quidditch.io/quidditchnodes"],
];

const auditPolicy = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  rules: [{ level: "Metadata" }],
};

/** An account's requests from the API server's log, in the format of the lists above. */
function callsOf(log: string, account: string): readonly { right: string; code: number }[] {
  return log.split("\n").flatMap((line) => {
    if (!line.includes(`"system:serviceaccount:${namespace}:${account}"`)) return [];
    const { verb, objectRef, responseStatus } = JSON.parse(line) as AuditEvent;
    const { apiGroup = "", resource = "", subresource, name } = objectRef ?? {};
    const part = subresource === undefined ? "" : `/${subresource}`;
    const isNamed = resource === "leases" && verb !== "create" && name !== undefined;
    const what = `${apiGroup}/${resource}${part}${isNamed ? `:${name}` : ""}`;
    return [{ right: `${verb} ${what}`, code: responseStatus?.code ?? 0 }];
  });
}

interface AuditEvent {
  readonly verb: string;
  readonly objectRef?: {
    readonly apiGroup?: string;
    readonly resource?: string;
    readonly subresource?: string;
    readonly name?: string;
  };
  readonly responseStatus?: { readonly code?: number };
}

/** The collection in which objects of a kind are created, such as `services` for a Service. */
function collectionOf({ apiVersion, kind }: Manifest): string {
  const root = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
  return `${root}/namespaces/${namespace}/${kind.toLowerCase()}s`;
}

function suite(): void {
  let server: RealServer;
  let admin: KubeClient;

  beforeAll(async () => {
    server = await RealServer.start();
    admin = new KubeClient(server.access, systemClock);
  }, 60_000);

  afterAll(async () => {
    admin.close();
    await server.close();
  });

  async function create(path: string, body: unknown): Promise<KubeResponse["body"]> {
    const answer = await admin.call("POST", path, { body, timeoutMs });
    expect(answer.status, answer.body.message).toBe(201);
    return answer.body;
  }

  /** Creates the account of the masters with its rights; gives its name. */
  async function createAccount(file: "kubernetes.yaml" | "raft.yaml"): Promise<string> {
    const objects = renderedManifests(file).filter(({ kind }) =>
      /^(ServiceAccount|Role|RoleBinding)$/.test(kind),
    );
    expect(objects).toHaveLength(3);
    onTestFinished(async () => {
      for (const object of objects) {
        await admin.call("DELETE", `${collectionOf(object)}/${object.metadata.name}`, {
          timeoutMs,
        });
      }
    });
    for (const object of objects) await create(collectionOf(object), object);
    return objects[0]?.metadata.name ?? "";
  }

  it.each(["kubernetes.yaml", "raft.yaml"] as const)("accepts every object of %s", async (file) => {
    for (const object of renderedManifests(file)) {
      await create(`${collectionOf(object)}?dryRun=All&fieldValidation=Strict`, object);
    }
  });

  it.for(["k8s", "raft"])(
    "accepts the chart's manifests with a TLS Secret (controlPlane.mode=%s)",
    async (mode, context) => {
      const values = [`controlPlane.mode=${mode}`, "tls.existingSecret=masters"];
      const sets = values.flatMap((value) => ["--set", value]);
      const args = ["template", "secured", chartFolder, "--kube-version", "1.33.0", ...sets];
      const { error, status, stdout, stderr } = spawnSync(helmExecutable, args, {
        encoding: "utf8",
      });
      if (error !== undefined) context.skip(helmMissingReason);
      expect(status, stderr).toBe(0);
      for (const object of manifestsOf(stdout)) {
        await create(`${collectionOf(object)}?dryRun=All&fieldValidation=Strict`, object);
      }
    },
  );

  it.each([
    ["kubernetes.yaml", [...viewRights, ...stateRights, impliedRight]],
    ["raft.yaml", [...viewRights, ...markRights]],
  ] as const)("grants the service account in %s only the needed rights", async (file, rights) => {
    const user = `system:serviceaccount:${namespace}:${await createAccount(file)}`;
    const isAllowed = async (verb: string, what: string): Promise<boolean> => {
      const [, group = "", resource = "", , subresource = "", , name = ""] =
        /^(.*?)\/(\w+)(\/(\w+))?(:(.*))?$/.exec(what) ?? [];
      const resourceAttributes = { namespace, verb, group, resource, subresource, name };
      const review = await create("/apis/authorization.k8s.io/v1/subjectaccessreviews", {
        apiVersion: "authorization.k8s.io/v1",
        kind: "SubjectAccessReview",
        spec: { user, resourceAttributes },
      });
      return (review.status as { readonly allowed: boolean }).allowed;
    };
    const allowedNow = async (): Promise<string[]> => {
      const allowed: string[] = [];
      for (const what of asked) {
        for (const verb of verbs) if (await isAllowed(verb, what)) allowed.push(`${verb} ${what}`);
      }
      return allowed.sort();
    };
    // The API server notices new roles a moment after their creation.
    await vi.waitFor(
      async () => {
        expect(await allowedNow()).toEqual([...rights].sort());
      },
      { timeout: 10_000 },
    );
  });

  it("lets the chart detect whether an upgrade needs a hook Job or would stop the cluster", async (context) => {
    if (spawnSync(helmExecutable, ["version"]).error !== undefined) context.skip(helmMissingReason);
    const upgrade = (values: string, ...flags: readonly string[]): string => {
      const args = ["upgrade", "--install", "moving", chartFolder, "--namespace", namespace];
      const env = { KUBECONFIG: server.kubeconfig, HOME: tmpdir() };
      const all = [...args, "--set", values, ...flags];
      const { status, stdout, stderr } = spawnSync(helmExecutable, all, { encoding: "utf8", env });
      if (status !== 0) return stderr;
      return stdout.includes("pre-upgrade") ? "job" : "done";
    };
    const trial = (values: string): string => upgrade(values, "--dry-run=server");
    // No pods run here, so this writes what the controller would.
    const setReady = async (kind: string, count: number): Promise<void> => {
      const path = `/apis/apps/v1/namespaces/${namespace}/${kind}/moving-master/status`;
      const body = { status: { replicas: count, readyReplicas: count } };
      expect(await admin.call("PATCH", path, { body, timeoutMs })).toMatchObject({ status: 200 });
    };
    const [raft, k8s] = ["controlPlane.mode=raft", "controlPlane.mode=k8s"];
    const withoutJobs = "serviceAccount.create=false";
    expect(upgrade(raft)).toBe("done");
    await setReady("statefulsets", 3);
    expect(trial(`${raft},logLevel=warn`)).toBe("done");
    expect(trial(k8s)).toBe("job");
    expect(trial(`${raft},controlPlane.raft.replicas=1`)).toBe("job");
    expect(trial(`${raft},controlPlane.raft.replicas=1,${withoutJobs}`)).toContain("no majority");
    expect(trial(`${k8s},controlPlane.raft.enabled=true`)).toContain("raft.enabled=false");
    await setReady("statefulsets", 1);
    expect(trial(`${k8s},controlPlane.raft.enabled=true`)).toBe("job");
    expect(upgrade(`${raft},controlPlane.k8s.enabled=true`)).toBe("done");
    for (const values of ["controlPlane.mode=auto", `${k8s},${withoutJobs}`]) {
      expect(trial(values)).toContain("no master in Kubernetes mode is ready");
    }
    await setReady("deployments", 1);
    expect(upgrade(k8s, "--no-hooks")).toBe("done");
    await setReady("deployments", 1);
    expect(trial(raft)).toBe("job");
    expect(trial(`${raft},${withoutJobs}`)).toContain("no master in Raft mode is ready");
    expect(trial(`${raft},controlPlane.k8s.enabled=true`)).toContain("k8s.enabled=false");
  }, 180_000);

  it("allows every request that a running master sends with the chart's service account", async () => {
    const folder = mkdtempSync(join(tmpdir(), "quidditch-rights-"));
    onTestFinished(() => {
      rmSync(folder, { recursive: true });
    });
    const file = (name: string): string => join(folder, name);
    writeFileSync(file("policy"), JSON.stringify(auditPolicy));
    await server.kill("api");
    const audit = [`--audit-policy-file=${file("policy")}`, `--audit-log-path=${file("audit")}`];
    await server.restart("api", audit);
    const name = await createAccount("kubernetes.yaml");
    writeFileSync(file("token"), await tokenOf(name), { mode: 0o600 });
    await workAsMaster({ ...server.access, tokenFile: file("token") }, folder);

    const calls = callsOf(readFileSync(file("audit"), "utf8"), name);
    expect(calls.filter(({ code }) => code === 403)).toEqual([]);
    const used = new Set(calls.map(({ right }) => right));
    const unused = [...viewRights, ...stateRights].filter((right) => !used.has(right));
    expect(unused.filter((right) => !rareRights.includes(right))).toEqual([]);
  });

  async function tokenOf(account: string): Promise<string> {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`;
    const request = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: {} };
    const { status } = await create(path, request);
    return (status as { readonly token: string }).token;
  }

  /** A master serves a cluster in which users create and delete indices in both ways. */
  async function workAsMaster(access: KubeAccess, folder: string): Promise<void> {
    const [grpcPort = 0, httpPort = 0, raftPort = 0, nodePort = 0] = await freePorts(4);
    const config = {
      control_plane_mode: "kubernetes",
      cluster_name: cluster,
      node_id: "m1",
      kubernetes_server: access.server,
      kubernetes_ca_file: access.caFile,
      kubernetes_token_file: access.tokenFile,
      kubernetes_namespace: namespace,
      grpc_port: grpcPort,
      http_port: httpPort,
      raft_port: raftPort,
      data_dir: `${folder}/m1`,
    };
    writeFileSync(`${folder}/master.yml`, JSON.stringify(config));
    const endpoint = `127.0.0.1:${String(grpcPort)}`;
    const master = processOf("m1", masterProgram, ["--config", `${folder}/master.yml`]);
    const nodeArgs = ["--node-id", "n1", "--grpc-port", String(nodePort), "--master", endpoint];
    const node = processOf("n1", devnodeProgram, [...nodeArgs, "--data-dir", `${folder}/n1`]);
    function processOf(name: string, program: string, args: readonly string[]): ManagedProcess {
      const started = new ManagedProcess(name, { program, args }, `${folder}/${name}.log`);
      started.start();
      onTestFinished(async () => {
        await started.kill();
        started.close();
      });
      return started;
    }
    const ask = (...args: readonly string[]): Promise<AdminRun> =>
      runAdmin(...args, "--endpoint", endpoint);
    await eventually(
      "a data node is there",
      async () => {
        const { stdout } = await ask("status");
        return stdout.includes("1 of 1 healthy") ? true : undefined;
      },
      30_000,
    );

    const objects = `/apis/quidditch.io/v1/namespaces/${namespace}/quidditchindices`;
    const stateOf = async (name: string): Promise<unknown> => {
      const { status, body } = await admin.call("GET", `${objects}/${name}`, { timeoutMs });
      return status === 404 ? "gone" : (body.status as { state?: string } | undefined)?.state;
    };
    const until = (name: string, state: string): Promise<true> =>
      eventually(`${name} is ${state}`, async () =>
        (await stateOf(name)) === state ? true : undefined,
      );
    await create(objects, {
      apiVersion: "quidditch.io/v1",
      kind: "QuidditchIndex",
      metadata: { name: "wished" },
      spec: { shards: 1, replicas: 0 },
    });
    await until("wished", "ACTIVE");
    await admin.call("DELETE", `${objects}/wished`, { timeoutMs });
    await until("wished", "gone");
    expect(await ask("index", "create", "shown", "--replicas", "0")).toMatchObject({ code: 0 });
    await until("shown", "ACTIVE");
    expect(await ask("index", "delete", "shown")).toMatchObject({ code: 0 });
    await until("shown", "gone");
    await node.stop();
    expect(await master.stop()).toMatchObject({ code: 0 });
  }
}

if (apiServerSkipReason === undefined) {
  describe("a real API server", suite);
} else {
  it("a real API server accepts the manifests", (context) => {
    context.skip(apiServerSkipReason);
  });
}
