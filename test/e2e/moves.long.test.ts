/**
 * Masters that were moved or started with the wrong list of peers, as an operator meets them.
 *
 * CI checks the same behaviour faster: unit/master/cluster/membership/moves,
 * unit/master/cluster/recovery/giving-way.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";

import { MasterClient as AdminClient } from "../../src/cli/connection/master-client.js";
import { systemClock } from "../../src/common/host/system-clock.js";
import { MasterClient } from "../support/master-client.js";
import { eventually, freePorts, ManagedProcess, masterProgram } from "../support/processes.js";

let directory = "";
const processes: ManagedProcess[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "quidditch-moves-"));
});

afterEach(async () => {
  const all = processes.splice(0);
  await Promise.all(all.map((one) => one.kill()));
  for (const one of all) one.close();
  rmSync(directory, { recursive: true, force: true });
});

interface Place {
  readonly nodeId: string;
  readonly grpcPort: number;
  readonly httpPort: number;
}

async function places(): Promise<Place[]> {
  const ports = await freePorts(6);
  return [0, 1, 2].map((at) => ({
    nodeId: `m${String(at + 1)}`,
    grpcPort: ports[at] ?? 0,
    httpPort: ports[at + 3] ?? 0,
  }));
}

/** Starts a master on its data directory with another master's raft port, or a new one. */
function start(place: Place, raftPort: number, peers: readonly number[]): ManagedProcess {
  const args = [
    ...["--node-id", place.nodeId, "--data-dir", join(directory, place.nodeId)],
    ...["--raft-port", String(raftPort), "--grpc-port", String(place.grpcPort)],
    ...["--http-port", String(place.httpPort)],
    ...["--peers", peers.map((port) => `127.0.0.1:${String(port)}`).join(",")],
  ];
  const log = join(directory, `${place.nodeId}.log`);
  const master = new ManagedProcess(place.nodeId, { program: masterProgram, args }, log);
  processes.push(master);
  master.start();
  return master;
}

/** The members as one of them lists them: "m1 127.0.0.1:1". */
async function listed({ grpcPort }: Place): Promise<string[]> {
  const client = new AdminClient([`127.0.0.1:${String(grpcPort)}`], systemClock);
  try {
    const { members } = await client.read("ListMembers", {}, 2000);
    return (members?.members ?? []).map((one) => `${one.node_id} ${one.peer_address}`).sort();
  } finally {
    client.close();
  }
}

/** Resolves when the members are listed at these ports, in the order of the places. */
async function areAt(all: readonly Place[], ports: readonly number[]): Promise<void> {
  const expected = all.map(({ nodeId }, at) => `${nodeId} 127.0.0.1:${String(ports[at])}`);
  await eventually(
    "the members are listed there",
    async () => {
      const lists = await Promise.all(all.map(listed));
      return lists.every((one) => String(one) === String(expected)) ? true : undefined;
    },
    40_000,
  );
}

it("masters that swap addresses reconnect and lose nothing", async () => {
  const all = await places();
  const ports = await freePorts(3);
  for (const [at, place] of all.entries()) start(place, ports[at] ?? 0, ports);
  await areAt(all, ports);
  const client = new MasterClient(`127.0.0.1:${String(all[0]?.grpcPort)}`);
  await client.createIndex("before");
  await Promise.all(processes.map((one) => one.stop()));
  const turned = [...ports.slice(1), ...ports.slice(0, 1)];
  for (const [at, place] of all.entries()) start(place, turned[at] ?? 0, ports);
  await areAt(all, turned);
  await client.createIndex("after");
  const { indices } = await client.state();
  expect(indices.map((index) => index.index_name).sort()).toEqual(["after", "before"]);
  client.close();
});

it("a master that was started without peers needs no restart to join masters that list it as a peer", async () => {
  const all = await places();
  const ports = await freePorts(3);
  const [first, ...others] = all;
  if (first === undefined) throw new Error("three places");
  const alone = start(first, ports[0] ?? 0, []);
  await eventually("it is named", () =>
    alone.log().includes('"event":"founded-alone"') ? listed(first) : undefined,
  );
  const { pid } = alone;
  for (const [at, place] of others.entries()) start(place, ports[at + 1] ?? 0, ports);
  await areAt(all, ports);
  expect(alone.pid).toBe(pid);
});
