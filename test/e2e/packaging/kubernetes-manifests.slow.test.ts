/** Checks the manifests in config/kubernetes/ against the product, without Helm. */
import { createHash } from "node:crypto";
import { readFileSync, readdirSync } from "node:fs";
import { describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { loadConfig } from "../../../src/common/config/load.js";
import type { MasterConfig } from "../../../src/common/config/model.js";
import { createHttpServer } from "../../../src/master/api/http/server.js";
import {
  chartFolder,
  masterWorkloadOf,
  projectPath,
  renderedManifests,
  podSelectorOf,
  type Manifest,
} from "../../support/manifests.js";
import { FakeControlPlane } from "../../support/fake-control-plane.js";
import { testDeps } from "../../support/api/grpc-harness.js";
import { VirtualClock } from "../../support/virtual-clock.js";

const dockerfile = readFileSync(projectPath("Dockerfile"), "utf8");

/** The kinds needed here that current and recent API servers support. */
const kinds = [
  "apps/v1 Deployment",
  "apps/v1 StatefulSet",
  "policy/v1 PodDisruptionBudget",
  "rbac.authorization.k8s.io/v1 Role",
  "rbac.authorization.k8s.io/v1 RoleBinding",
  "v1 ConfigMap",
  "v1 Service",
  "v1 ServiceAccount",
];

/** Environment of the first pod's container: the image's variables, then its own. */
function environmentOf(manifests: readonly Manifest[]): Record<string, string> {
  const { container, workload } = masterWorkloadOf(manifests);
  const fields: Readonly<Record<string, string>> = {
    "metadata.name": `${workload.metadata.name}-0`,
    "status.podIP": "10.1.2.3",
  };
  const env: Record<string, string> = {};
  for (const [, name = "", value = ""] of dockerfile.matchAll(/(QUIDDITCH_\w+)=(\S+)/g)) {
    env[name] = value;
  }
  for (const { configMapRef } of container.envFrom ?? []) {
    const map = manifests.find(
      ({ kind, metadata }) => kind === "ConfigMap" && metadata.name === configMapRef.name,
    );
    Object.assign(env, map?.data);
  }
  for (const { name, value, valueFrom } of container.env) {
    const field = valueFrom?.fieldRef?.fieldPath ?? "";
    env[name] = (value ?? fields[field] ?? "").replaceAll(
      /\$\((\w+)\)/g,
      (_, other: string) => env[other] ?? "",
    );
  }
  return env;
}

describe.each(["kubernetes.yaml", "raft.yaml"] as const)("the manifest %s", (file) => {
  const manifests = renderedManifests(file);
  const { labels, pod, container } = masterWorkloadOf(manifests);

  it("defines each object once, with a supported apiVersion and kind", () => {
    const names = manifests.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
    expect(new Set(names).size).toBe(names.length);
    for (const { apiVersion, kind } of manifests) expect(kinds).toContain(`${apiVersion} ${kind}`);
  });

  it("has selectors that match the labels of the masters' pods", () => {
    const selecting = manifests.filter((manifest) => podSelectorOf(manifest) !== undefined);
    expect(selecting.length).toBeGreaterThanOrEqual(3);
    for (const manifest of selecting) expect(labels).toMatchObject(podSelectorOf(manifest) ?? {});
  });

  it("uses only ports that the container declares and the image exposes", () => {
    const ports = new Map(container.ports.map(({ name, containerPort }) => [name, containerPort]));
    const [, exposed = ""] = /^EXPOSE (.*)$/m.exec(dockerfile) ?? [];
    for (const port of ports.values()) expect(exposed.split(" ")).toContain(String(port));
    const services = manifests.filter(({ kind }) => kind === "Service");
    for (const { spec } of services) {
      for (const { targetPort } of spec?.ports ?? [])
        expect([...ports.keys()]).toContain(targetPort);
    }
  });

  it("runs the masters as the image's user", () => {
    const [, gid = "", uid = ""] = /--gid (\d+)[^]*--uid (\d+)/.exec(dockerfile) ?? [];
    expect(pod.securityContext).toMatchObject({ runAsUser: Number(uid), runAsGroup: Number(gid) });
  });

  it("has health probes whose HTTP paths the masters serve", async () => {
    const clock = new VirtualClock();
    const deps = testDeps(new FakeControlPlane(clock), clock);
    const server = createHttpServer({ host: "127.0.0.1", port: 0 }, deps);
    const port = await server.bind();
    onTestFinished(() => server.stop(1000));
    for (const probe of [
      container.startupProbe,
      container.livenessProbe,
      container.readinessProbe,
    ]) {
      expect(probe.httpGet.port).toBe("http");
      const answer = await fetch(`http://127.0.0.1:${String(port)}${probe.httpGet.path}`);
      expect(answer.status, probe.httpGet.path).toBe(200);
    }
  });

  it("has a termination grace period that outlasts the preStop delay", () => {
    const [, beforeS = ""] = pod.containers[0].lifecycle.preStop.exec.command;
    expect(pod.terminationGracePeriodSeconds).toBeGreaterThan(Number(beforeS) + 2);
  });

  it("binds the Role to the service account of the pods", () => {
    const binding = manifests.find(({ kind }) => kind === "RoleBinding");
    const names = manifests.filter(({ kind }) => kind === "Role" || kind === "ServiceAccount");
    for (const { metadata } of names) expect(metadata.name).toBe(pod.serviceAccountName);
    expect(binding?.subjects).toMatchObject([{ name: pod.serviceAccountName }]);
    expect(binding?.roleRef?.name).toBe(pod.serviceAccountName);
  });
});

/** The configuration that the daemon derives from its pod's environment. */
function configOf(manifests: readonly Manifest[]): MasterConfig {
  const invocation = loadConfig({
    argv: [],
    env: environmentOf(manifests),
    hostname: "pod",
    readFile: () => undefined,
    mayEnter: () => true,
  });
  if (invocation.kind !== "serve") throw new Error(`got ${invocation.kind}`);
  // The master warns about plain text until it has a certificate.
  expect(invocation.warnings.map(({ event }) => event)).toEqual(["config-doubtful"]);
  return invocation.config;
}

describe("a master", () => {
  it("is identified by its pod's name and IP address when deployed with kubernetes.yaml", () => {
    expect(configOf(renderedManifests("kubernetes.yaml"))).toMatchObject({
      controlPlaneMode: "kubernetes",
      bindAddr: "0.0.0.0",
      advertiseAddr: "10.1.2.3",
      nodeId: "quidditch-master-0",
      clusterName: "quidditch",
      peers: [],
    });
  });

  it("has every master pod as a Raft peer when deployed with raft.yaml", () => {
    const manifests = renderedManifests("raft.yaml");
    const { spec } = masterWorkloadOf(manifests).workload;
    const config = configOf(manifests);
    expect(config).toMatchObject({ controlPlaneMode: "raft", bindAddr: "0.0.0.0", join: false });
    expect(config.peers).toHaveLength(spec?.replicas ?? 0);
    expect(config.peers[0]).toEqual({ host: config.advertiseAddr, port: config.raftPort });
    expect(config.advertiseAddr).toBe(`${config.nodeId}.${spec?.serviceName ?? ""}`);
  });
});

describe("the Helm chart", () => {
  it("has not changed since the manifests in the repository were rendered from it", () => {
    const files = ["Chart.yaml", "values.yaml"].concat(
      readdirSync(`${chartFolder}/templates`)
        .sort()
        .map((name) => `templates/${name}`),
    );
    const hash = createHash("sha256");
    for (const file of files) hash.update(readFileSync(`${chartFolder}/${file}`));
    const sum = hash.digest("hex");
    for (const file of ["kubernetes.yaml", "raft.yaml"]) {
      const text = readFileSync(`${chartFolder}/rendered/${file}`, "utf8");
      expect(text, "run test/e2e/packaging/render.sh").toContain(`# sha256 of the chart: ${sum}\n`);
    }
  });

  it("has the same version as package.json", () => {
    const chart: unknown = parse(readFileSync(`${chartFolder}/Chart.yaml`, "utf8"));
    const { version } = JSON.parse(readFileSync(projectPath("package.json"), "utf8")) as {
      readonly version: string;
    };
    expect(chart).toMatchObject({ version, appVersion: version });
  });
});
