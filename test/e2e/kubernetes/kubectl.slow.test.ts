/**
 * Manages indices with kubectl and checks its output, using a real API server and real masters with
 * the rights of the chart's account.
 */
import { execFile, execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { apiServerSkipReason, RealServer } from "../../support/kubernetes/real-server.js";
import {
  devnodeProgram,
  eventually,
  freePorts,
  ManagedProcess,
  masterProgram,
} from "../../support/processes.js";

const manifests = fileURLToPath(
  new URL("../../../config/kubernetes/rendered/kubernetes.yaml", import.meta.url),
);

/** The reason that this cannot run here, or undefined. */
const why = apiServerSkipReason ?? (hasKubectl() ? undefined : "skipped: no kubectl");

function hasKubectl(): boolean {
  try {
    execFileSync("kubectl", ["version", "--client"], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

if (why === undefined) describeKubectl();
else {
  it("indices are created, changed and deleted with kubectl", (context) => {
    context.skip(why);
  });
}

function describeKubectl(): void {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-kubectl-"));
  const processes: ManagedProcess[] = [];
  let server: RealServer;

  /** Returns the output of kubectl, including errors. Ages are replaced by `AGE`. */
  function kubectl(command: string, input = ""): Promise<string> {
    return new Promise((resolve) => {
      const path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
      const env = { PATH: path, HOME: folder, KUBECONFIG: server.kubeconfig };
      const child = execFile("kubectl", command.split(" "), { env }, (_, stdout, stderr) => {
        const text = (stdout + stderr).replaceAll(/\b\d+m?\d*s\b/g, "AGE");
        resolve(text.replaceAll(/ +$/gm, "").replaceAll(/ {2,}/g, "  "));
      });
      child.stdin?.end(input);
    });
  }

  async function until(field: string, value: string): Promise<void> {
    const wait = "wait qidx/products --timeout=30s";
    const answer = await kubectl(`${wait} --for=jsonpath={.status.${field}}=${value}`);
    expect(answer).toBe("quidditchindex.quidditch.io/products condition met\n");
  }

  function start(name: string, program: string, args: readonly string[]): void {
    const one = new ManagedProcess(name, { program, args }, join(folder, `${name}.log`));
    processes.push(one);
    one.start();
  }

  beforeAll(async () => {
    server = await RealServer.start();
    await kubectl(`apply -f ${manifests}`);
    const tokenFile = join(folder, "token");
    writeFileSync(tokenFile, await kubectl("create token quidditch-master"), { mode: 0o600 });
    const [grpcPort = 0, httpPort = 0, ...nodePorts] = await freePorts(4);
    const config = {
      node_id: "m1",
      bind_addr: "127.0.0.1",
      control_plane_mode: "kubernetes",
      grpc_port: grpcPort,
      http_port: httpPort,
      kubernetes_token_file: tokenFile,
      kubernetes_server: server.access.server,
      kubernetes_ca_file: server.access.caFile,
    };
    const configFile = join(folder, "master.yml");
    writeFileSync(configFile, JSON.stringify(config));
    start("m1", masterProgram, ["--config", configFile]);
    for (const [i, port] of nodePorts.entries()) {
      const nodeId = `n${String(i + 1)}`;
      const where = ["--bind-addr", "127.0.0.1", "--grpc-port", String(port)];
      const master = ["--master", `127.0.0.1:${String(grpcPort)}`];
      const dataDir = ["--data-dir", join(folder, nodeId)];
      start(nodeId, devnodeProgram, ["--node-id", nodeId, ...where, ...master, ...dataDir]);
    }
    const wait = "wait --for=condition=Ready --timeout=5s qnode/n1 qnode/n2";
    const areReady = async (): Promise<true | undefined> =>
      (await kubectl(wait)).includes("n2 condition met") ? true : undefined;
    await eventually("the data nodes are ready", areReady, 60_000);
  }, 120_000);

  afterAll(async () => {
    await Promise.all(processes.map((one) => one.kill()));
    for (const one of processes) one.close();
    await server.close();
    rmSync(folder, { recursive: true, force: true });
  });

  describe("an index managed with kubectl", () => {
    const file = JSON.stringify({
      apiVersion: "quidditch.io/v1",
      kind: "QuidditchIndex",
      metadata: { name: "products" },
      spec: { shards: 3, replicas: 1 },
    });

    it("is created by kubectl apply, and listed as green by kubectl get", async () => {
      const created = await kubectl("apply -f -", file);
      expect(created).toBe("quidditchindex.quidditch.io/products created\n");
      const ready = await kubectl("wait --for=condition=Ready --timeout=30s qidx/products");
      expect(ready).toBe("quidditchindex.quidditch.io/products condition met\n");
      await until("health", "green");
      expect(await kubectl("get qidx")).toBe(
        "NAME  INDEX  STATE  HEALTH  SHARDS  REPLICAS  ACTIVE  AGE  MESSAGE\n" +
          "products  products  ACTIVE  green  3  1  6/6  AGE\n",
      );
      const again = await kubectl("apply -f -", file);
      expect(again).toBe("quidditchindex.quidditch.io/products unchanged\n");
      expect(await kubectl("diff -f -", file)).toBe("");
    });

    it("changes its number of replicas with kubectl scale", async () => {
      const scaled = await kubectl("scale qidx/products --replicas=0");
      expect(scaled).toBe("quidditchindex.quidditch.io/products scaled\n");
      await until("active", "3/3");
      expect(await kubectl("get qidx products --no-headers")).toBe(
        "products  products  ACTIVE  green  3  0  3/3  AGE\n",
      );
    });

    it("rejects a new shard count or a misspelled setting, and shows the reason", async () => {
      const shards = await kubectl(`patch qidx products --type=merge -p {"spec":{"shards":4}}`);
      // Some versions of the API server also name the type of the value.
      expect(shards.replace('Invalid value: "object":', "Invalid value:")).toBe(
        'The QuidditchIndex "products" is invalid: spec: Invalid value: the number of shards is ' +
          "fixed when an index is created; create another index instead\n",
      );
      const typo = `{"spec":{"settings":{"index.blocks.wrte":"true"}}}`;
      await kubectl(`patch qidx products --type=merge -p ${typo}`);
      await until("state", "ERROR");
      expect(await kubectl("get qidx -o wide --no-headers")).toBe(
        "products  products  ERROR  green  3  0  3/3  AGE  Delete  there is no setting " +
          "[index.blocks.wrte]; the nearest known name is [index.blocks.write]\n",
      );
      const back = `{"spec":{"settings":null}}`;
      await kubectl(`patch qidx products --type=merge -p ${back}`);
      await until("state", "ACTIVE");
    });

    it("shows its events in kubectl describe", async () => {
      const described = await kubectl("describe qidx products");
      const events = described.slice(described.indexOf("Events:")).split("\n").slice(3, -1);
      expect(events.map((line) => line.replace("AGE  quidditch-master  ", "").trim())).toEqual([
        "Normal  Created  created with shards 3, replicas 1",
        "Normal  Changed  changed replicas 1 -> 0",
        "Warning  Refused  there is no setting [index.blocks.wrte]; the nearest known name is " +
          "[index.blocks.write]",
      ]);
    });

    it("is removed by kubectl delete", async () => {
      expect(await kubectl("get qcluster --no-headers")).toMatch(
        /^quidditch {2}green {2}m1 {2}2 {2}1/,
      );
      const deleted = await kubectl("delete qidx products --timeout=30s");
      expect(deleted).toBe('quidditchindex.quidditch.io "products" deleted\n');
      expect(await kubectl("get qidx")).toBe("No resources found in default namespace.\n");
    });
  });
}
