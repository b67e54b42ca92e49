/** The chart as Helm renders it: the stored renderings are current, and its values take effect. */
import { execFileSync, spawnSync, type SpawnSyncReturns } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { programVersion } from "../../../src/common/config/environment.js";
import { loadConfig } from "../../../src/common/config/load.js";
import { clusterObjectName } from "../../../src/master/kubernetes/client/paths.js";
import {
  chartFolder,
  helmExecutable,
  manifestsOf,
  masterWorkloadOf,
  helmMissingReason,
  projectPath,
  podSelectorOf,
} from "../../support/manifests.js";
import type { Manifest } from "../../support/manifests.js";

beforeEach((context) => {
  const { error } = spawnSync(helmExecutable, ["version"]);
  if (error !== undefined) context.skip(helmMissingReason);
});

/** Renders the chart; values as `--set` takes them. */
function helmTemplate(release: string, ...values: readonly string[]): SpawnSyncReturns<string> {
  const sets = values.flatMap((value) => ["--set", value]);
  const args = ["template", release, chartFolder, "--kube-version", "1.33.0", ...sets];
  return spawnSync(helmExecutable, args, { encoding: "utf8" });
}

function render(release: string, ...values: readonly string[]): readonly Manifest[] {
  const { status, stdout, stderr } = helmTemplate(release, ...values);
  expect(status, stderr).toBe(0);
  return manifestsOf(stdout);
}

it("the manifests in the repository match what the chart renders", () => {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-chart-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  execFileSync(projectPath("test/e2e/packaging/render.sh"), [folder]);
  for (const file of ["kubernetes.yaml", "raft.yaml"]) {
    const kept = readFileSync(join(chartFolder, "rendered", file), "utf8");
    expect(readFileSync(join(folder, file), "utf8"), "run test/e2e/packaging/render.sh").toBe(kept);
  }
});

describe("the Helm chart", () => {
  it("defaults controlPlane.mode to k8s", () => {
    expect(render("q")).toEqual(render("q", "controlPlane.mode=k8s"));
  });

  it.each([
    ["raft", "k8s", { Deployment: 0, StatefulSet: 3 }],
    ["k8s", "raft", { Deployment: 3, StatefulSet: 1 }],
  ])(
    "renders both a Deployment and a StatefulSet of masters for a migration between the control plane modes '%s' and '%s'",
    (from, to, replicas) => {
      const both = render("q", `controlPlane.mode=${from}`, `controlPlane.${to}.enabled=true`);
      const names = both.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
      expect(new Set(names).size).toBe(names.length);
      const workloads = both.filter(({ spec }) => spec?.template !== undefined);
      const scales = workloads.map(({ kind, spec }) => [kind, spec?.replicas]);
      expect(Object.fromEntries(scales)).toEqual(replicas);
      const service = both.find(
        ({ kind, spec }) => kind === "Service" && spec?.clusterIP !== "None",
      );
      for (const { spec } of workloads) {
        expect(spec?.template?.metadata.labels).toMatchObject(podSelectorOf(service) ?? {});
      }
    },
  );

  it("grants access to QuidditchLog resources if controlPlane.mode is k8s, but not if it is raft", () => {
    const rights = (mode: string): readonly string[] =>
      render("q", `controlPlane.mode=${mode}`)
        .flatMap(({ rules }) => rules ?? [])
        .flatMap(({ resources }) => resources);
    expect(rights("k8s")).toContain("quidditchlogs");
    expect(rights("raft")).not.toContain("quidditchlogs");
  });
});

describe("the hook Jobs of a Helm upgrade", () => {
  const commandsOf = (...values: string[]): (readonly string[])[] => {
    const args = ["template", "q", chartFolder, "--kube-version", "1.33.0", "--is-upgrade"];
    const text = execFileSync(helmExecutable, [...args, "--set", values.join()], {
      encoding: "utf8",
    });
    const jobs = manifestsOf(text).filter(({ kind }) => kind === "Job");
    return jobs.map((job) => job.spec?.template?.spec.containers[0].command ?? []);
  };

  it.each(["k8s", "raft"])(
    "receive the masters' rendered manifests (controlPlane.mode=%s)",
    (mode) => {
      const values = [`controlPlane.mode=${mode}`, "env[0].name=A", "env[0].value=$$(B) $(C)"];
      const [command] = commandsOf(...values);
      const options = command?.at(-1)?.replaceAll("$$", "$") ?? "";
      const { manifests } = JSON.parse(options) as { readonly manifests: readonly Manifest[] };
      expect(render("q", ...values)).toEqual(expect.arrayContaining([...manifests]));
      expect(manifests.map(({ kind }) => kind)).toEqual(
        mode === "raft" ? ["StatefulSet", "ConfigMap", "Service"] : ["Role", "Deployment"],
      );
    },
  );

  it("only the Job that finalizes the upgrade fails if the image lacks the Job's executable", () => {
    const statuses = commandsOf(`controlPlane.finishUpgrade=${programVersion()}`).map(
      ([shell = "", ...words]) => spawnSync(shell, words.with(3, "/missing/hooks")).status,
    );
    expect(statuses).toEqual([0, 1]);
  });

  it("do not finalize an upgrade to a version other than the image's version", () => {
    const options = commandsOf(`controlPlane.finishUpgrade=${programVersion()}`)[1]?.at(-1) ?? "";
    const words = ["finish-upgrade", options.replace(programVersion(), "0.5.0")];
    const output = execFileSync(projectPath("dist/quidditch-hooks"), words, { encoding: "utf8" });
    expect(output).toContain("nothing to finish");
  });

  it("include no Job to finalize an upgrade to a version older than the chart", () => {
    expect(commandsOf("controlPlane.finishUpgrade=0.5.0")).toHaveLength(1);
  });
});

describe("the rendered chart", () => {
  it.each(["quidditch-cluster", "books", "my-quidditch-cluster"])(
    "restricts the masters' Role to their own cluster's Lease (clusterName: %s)",
    (clusterName) => {
      const rules = render("q", `clusterName=${clusterName}`).flatMap((one) => one.rules ?? []);
      const named = rules.filter(({ resourceNames }) => resourceNames !== undefined);
      expect(named.map(({ resourceNames }) => resourceNames)).toEqual([
        [clusterObjectName(clusterName)],
      ]);
    },
  );

  it("limits object names to 52 characters, even if the release name is longer", () => {
    const release = "a-release-whose-name-has-fifty-three-characters-xxxxx";
    for (const mode of ["k8s", "raft"]) {
      for (const { metadata } of render(release, `controlPlane.mode=${mode}`)) {
        expect(metadata.name.length).toBeLessThanOrEqual(52);
      }
    }
  });
});

describe("the Helm chart", () => {
  it("applies image.tag and env to the masters' container", () => {
    const { container } = masterWorkloadOf(
      render("q", "image.tag=v7", "env[0].name=QUIDDITCH_BIND_ADDR", "env[0].value=::"),
    );
    expect(container.image).toBe("quidditch-master:v7");
    expect(container.env.at(-1)).toEqual({ name: "QUIDDITCH_BIND_ADDR", value: "::" });
  });

  it.each(["k8s", "raft"])("mounts extra volumes in master pods in %s mode", (mode) => {
    const volume = ["volumes[0].name=tls", "volumes[0].secret.secretName=tls"];
    const mount = ["volumeMounts[0].name=tls", "volumeMounts[0].mountPath=/tls"];
    const { pod, container } = masterWorkloadOf(
      render("q", `controlPlane.mode=${mode}`, ...volume, ...mount),
    );
    expect(pod.volumes?.at(-1)).toEqual({ name: "tls", secret: { secretName: "tls" } });
    expect(container.volumeMounts?.at(-1)).toEqual({ name: "tls", mountPath: "/tls" });
  });

  it.each(["k8s", "raft"])("mounts a given TLS Secret in master pods in %s mode", (mode) => {
    const secured = ["tls.existingSecret=masters", "tls.mode=optional"];
    const { pod, container } = masterWorkloadOf(
      render("q", `controlPlane.mode=${mode}`, ...secured),
    );
    const secret = { secretName: "masters", defaultMode: 0o440 };
    expect(pod.volumes?.at(-1)).toEqual({ name: "tls", secret });
    const mountPath = "/etc/quidditch/tls";
    expect(container.volumeMounts?.at(-1)).toEqual({ name: "tls", mountPath, readOnly: true });
    const ours = container.env.filter(({ name }) => name.startsWith("QUIDDITCH_TLS_"));
    const env = Object.fromEntries(ours.map(({ name, value = "" }) => [name, value]));
    const invocation = loadConfig({
      argv: [],
      env,
      hostname: "pod",
      readFile: () => undefined,
      mayEnter: () => true,
    });
    if (invocation.kind !== "serve") throw new Error(`got ${invocation.kind}`);
    const files = {
      caFile: `${mountPath}/ca.crt`,
      certFile: `${mountPath}/tls.crt`,
      keyFile: `${mountPath}/tls.key`,
    };
    const { tls } = invocation.config;
    for (const one of Object.values(tls)) expect(one).toMatchObject({ mode: "optional", ...files });
    for (const probe of [
      container.startupProbe,
      container.livenessProbe,
      container.readinessProbe,
    ]) {
      expect(probe.httpGet.scheme).toBe("HTTPS");
    }
  });

  it("ignores values under the keys 'coordination' and 'data'", () => {
    const values = ["coordination.replicas=3", "data.storage.size=500Gi"];
    expect(render("q", ...values)).toEqual(render("q"));
  });

  it.each(["operator", "raft"])(
    "sizes the masters according to the values under 'controlPlane.%s'",
    (name) => {
      const given = ["enabled=true", "replicas=5", "resources.memory=1Gi", "resources.cpu=2"];
      const mode = name === "raft" ? "raft" : "k8s";
      const values = given.map((value) => `controlPlane.${name}.${value}`);
      const { workload, container } = masterWorkloadOf(
        render("q", `controlPlane.mode=${mode}`, ...values),
      );
      expect(workload.spec?.replicas).toBe(5);
      expect(container).toHaveProperty("resources", {
        requests: { cpu: 2, memory: "1Gi" },
        limits: { memory: "1Gi" },
      });
    },
  );

  it("ignores controlPlane.operator.enabled if controlPlane.mode is raft", () => {
    const raft = "controlPlane.mode=raft";
    expect(render("q", raft, "controlPlane.operator.enabled=true")).toEqual(render("q", raft));
  });

  it("renders no cluster-scoped objects if the eviction webhook and the lookup of node zones are off", () => {
    const sharedKinds = (...values: string[]): string[] =>
      render("q", "dataNodes.replicas=3", "tls.issue=true", ...values)
        .map(({ kind }) => kind)
        .filter((kind) => /^Cluster|Webhook/.test(kind));
    expect(sharedKinds()).toHaveLength(3);
    expect(sharedKinds("evictions.webhook=false", "dataNodes.zoneLabel=")).toEqual([]);
  });

  it.each([
    ["enables", "TLS is off", [], true],
    ["enables", "TLS is optional", ["tls.existingSecret=masters", "tls.mode=optional"], true],
    ["disables", "the chart issues TLS certificates", ["tls.issue=true"], false],
  ])(
    "%s unencrypted write requests to the masters' REST API if %s",
    (_verb, _when, values, accepts) => {
      const { stdout } = helmTemplate("q", "dataNodes.replicas=3", ...values);
      expect(stdout.includes("QUIDDITCH_HTTP_WRITES")).toBe(accepts);
    },
  );

  it("gives the data nodes a folder and keys for snapshots", () => {
    const values = ["existingClaim=shared", "s3.keysSecret=keys", "s3.endpoint=http://127.0.0.1"];
    const sets = values.map((value) => `dataNodes.snapshots.${value}`);
    const manifests = render("q", "dataNodes.replicas=1", ...sets);
    const pod = manifests.find(({ kind }) => kind === "StatefulSet")?.spec?.template?.spec;
    const { env = [], volumeMounts = [] } = pod?.containers[0] ?? {};
    expect(env.filter(({ name }) => /_S3_|_REPO/.test(name))).toEqual([
      { name: "QUIDDITCH_NODE_PATH_REPO", value: "/snapshots" },
      { name: "QUIDDITCH_NODE_S3_ENDPOINT", value: "http://127.0.0.1" },
      { name: "QUIDDITCH_NODE_S3_KEYS_FILE", value: "/etc/quidditch/s3-keys/keys" },
    ]);
    expect(volumeMounts.slice(-2)).toMatchObject([
      { name: "snapshots", mountPath: "/snapshots" },
      { name: "s3-keys", mountPath: "/etc/quidditch/s3-keys" },
    ]);
    expect(pod?.volumes?.slice(-2)).toMatchObject([
      { name: "snapshots", persistentVolumeClaim: { claimName: "shared" } },
      { name: "s3-keys", secret: { secretName: "keys" } },
    ]);
  });

  it("accepts values that were reused from a release without snapshots", () => {
    const values = ["dataNodes.replicas=1", "evictions.webhook=false"];
    expect(render("q", ...values, "dataNodes.snapshots=null")).toEqual(render("q", ...values));
  });

  it("suggests --reset-then-reuse-values if values reused from an older release lack the defaults of an enabled feature", () => {
    const without = ["evictions=null", "backup=null", "networkPolicy=null", "tls.issue=null"];
    expect(render("q", ...without, "dataNodes=null")).toEqual(render("q"));
    const { stderr } = helmTemplate("q", ...without, "dataNodes.replicas=3");
    expect(stderr).toContain("--reset-then-reuse-values");
  });

  it.each([
    ["dataNodes.replicas=1,tls.existingSecret=masters", "dataNodes.existingSecret"],
    ["dataNodes.replicas=1,dataNodes.existingSecret=nodes", "tls.existingSecret"],
    ["dataNodes.replicas=1,dataNodes.snapshots.s3.endpoint=http://127.0.0.1", "keysSecret"],
    ["backup.restore=newest", "controlPlane.mode=raft"],
    ["controlPlane.finishUpgrade=true", "/controlPlane/finishUpgrade"],
    ["controlPlane.finishUpgrade=99.0.0", "controlPlane.finishUpgrade"],
    ["controlPlane.mode=etcd", "/controlPlane/mode"],
    ["controlPlane.raft.replicas=0", "/controlPlane/raft/replicas"],
    ["clusterName=Books", "/clusterName"],
    ["tls.mode=off", "/tls/mode"],
    ["controlPlain.mode=raft", "controlPlain"],
  ])("names the setting to fix when it rejects the values '%s'", (value, place) => {
    const { status, stderr } = helmTemplate("q", value);
    expect(status).not.toBe(0);
    expect(stderr).toContain(place);
  });
});
