/** Tests the facts read from a real directory, and the check for a log on a loopback server. */
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { loadConfig } from "../../../../src/common/config/load.js";
import type { Invocation, KubernetesSettings } from "../../../../src/common/config/model.js";
import {
  detectMode,
  placeOf,
  refuseUnnamedPeers,
  type KubernetesLocation,
  type Pod,
} from "../../../../src/master/daemon/mode.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

type Served = Extract<Invocation, { kind: "serve" }>;

const noPod: Pod = { service: { host: "", port: "" }, folder: "/nowhere" };

function configured(yaml: string): Served {
  const sources = { env: {}, mayEnter: () => true, hostname: "host-a", argv: ["--config=m.yml"] };
  const invocation = loadConfig({ ...sources, readFile: () => yaml });
  if (invocation.kind !== "serve") throw new Error(`got ${invocation.kind}`);
  return invocation;
}

/**
 * Starts a server that answers every check with `status`, also for permissions. Returns its
 * address.
 */
async function answering(status: number, asked: string[] = []): Promise<string> {
  const server = createServer((request, response) => {
    asked.push(`${request.method ?? ""} ${request.url ?? ""}`);
    const isReview = request.method === "POST";
    const review = { status: { allowed: status !== 403 } };
    response.writeHead(isReview ? 201 : status).end(JSON.stringify(isReview ? review : {}));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => {
    server.close();
  });
  return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
}

describe("storage backend detection", () => {
  it.each([
    "formation",
    "wal/0000000000000001-0000000000000001.wal",
    "snapshots",
    "set-aside",
    "suspect",
    "raft/raft-log.db",
  ])("chooses Raft if the data directory contains Raft's file or folder '%s'", async (name) => {
    const dataDir = scratchDirectory();
    const auto = configured(
      `control_plane_mode: auto\ndata_dir: ${dataDir}\nkubernetes_namespace: search`,
    );
    // An empty folder for the log may be a mount point.
    mkdirSync(join(dataDir, "wal"));
    expect(await detectMode(auto, noPod)).toMatchObject({ mode: "refused" });
    mkdirSync(join(dataDir, name), { recursive: true });
    const { mode, why } = await detectMode(auto, noPod);
    expect(`${mode}: ${why}`).toBe(`raft: ${dataDir} belongs to a Raft cluster`);
  });

  it.each([
    ["chooses Kubernetes", 200, "kubernetes", "kubernetes_server is set"],
    ["fails", 404, "refused", "kubectl apply -f config/kubernetes/crds"],
    ["fails", 403, "refused", "kubectl apply -n search"],
    ["fails", 401, "refused", "kubectl create token -n search"],
    ["does not fall back to Raft", 503, "kubernetes", "kubernetes_server is set"],
  ])("%s if listing the custom resources returns HTTP %i", async (_, status, mode, why) => {
    const asked: string[] = [];
    const address = await answering(status, asked);
    const choice = await detectMode(
      configured(
        `control_plane_mode: auto\ndata_dir: /nowhere\nkubernetes_server: ${address}\nkubernetes_namespace: search`,
      ),
      noPod,
    );
    expect(choice.mode).toBe(mode);
    expect(choice.why).toContain(why);
    expect(asked[0]).toBe("GET /apis/quidditch.io/v1/namespaces/search/quidditchlogs?limit=1");
  });

  it("chooses Raft by default, without calling the Kubernetes API", async () => {
    const asked: string[] = [];
    const address = await answering(200, asked);
    const choice = await detectMode(configured(`kubernetes_server: ${address}`), noPod);
    expect(choice).toEqual({ mode: "raft", why: "it is the default" });
    expect(asked).toEqual([]);
  });
});

describe("access to the Kubernetes API", () => {
  const unset = {
    server: undefined,
    caFile: undefined,
    tokenFile: undefined,
    namespace: undefined,
  };
  const place = (kubernetes: KubernetesSettings, pod: Pod): KubernetesLocation =>
    placeOf({ clusterName: "quidditch-cluster", kubernetes }, pod);

  it("uses the pod's service account token only for the pod's own API server", () => {
    const folder = scratchDirectory();
    writeFileSync(join(folder, "namespace"), "search\n");
    const pod = { service: { host: "10.0.0.1", port: "6443" }, folder };
    expect(place(unset, pod)).toEqual({
      access: {
        server: "https://10.0.0.1:6443",
        caFile: join(folder, "ca.crt"),
        tokenFile: join(folder, "token"),
      },
      namespace: "search",
      cluster: "quidditch",
    });
    expect(place({ ...unset, tokenFile: "/t", namespace: "other" }, pod)).toMatchObject({
      access: { server: "https://10.0.0.1:6443", tokenFile: "/t" },
      namespace: "other",
    });
    expect(place({ ...unset, server: "https://api:1" }, pod).access).toEqual({
      server: "https://api:1",
      caFile: "",
      tokenFile: "",
    });
  });

  it("uses the configured server address outside a pod", () => {
    const named = { ...unset, server: "https://api:1", caFile: "/ca" };
    expect(place(named, noPod)).toEqual({
      access: { server: "https://api:1", caFile: "/ca", tokenFile: "" },
      namespace: "default",
      cluster: "quidditch",
    });
  });
});

describe("the startup check that the configuration says how to form a cluster", () => {
  const refusal = (yaml: string): string => {
    try {
      refuseUnnamedPeers(configured(yaml));
      return "";
    } catch (thrown) {
      expect(thrown).toMatchObject({ exit: 78 });
      return String(thrown);
    }
  };

  it("fails and suggests values if the setting 'peers' is missing", () => {
    const why = refusal(`data_dir: ${scratchDirectory()}`);
    expect(why).toContain("m.yml: peers is not set");
    expect(why).toContain("peers: [master-1:9300, ");
    expect(why).toContain("peers: [] for a cluster of one");
  });

  it.each(["peers: []", "peers: [host-a:9300]", "cluster.from_kubernetes: true"])(
    "accepts the setting '%s' as sufficient",
    (line) => {
      expect(refusal(`data_dir: ${scratchDirectory()}\n${line}`)).toBe("");
    },
  );

  it("passes without peers if the data directory already belongs to a cluster", () => {
    const dataDir = scratchDirectory();
    writeFileSync(join(dataDir, "formation"), "");
    expect(refusal(`data_dir: ${dataDir}`)).toBe("");
  });
});
