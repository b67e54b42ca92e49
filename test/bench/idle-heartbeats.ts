/**
 * A program that sends the heartbeats of many data nodes, each on its own connection and every two
 * seconds, as the reference node does. Arguments: address of the master, number of nodes.
 */
import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";

import { SharedTimer } from "../../src/common/base/shared-timer.js";
import { splitAddress } from "../../src/common/base/host-port.js";
import { UnaryClient } from "../../src/common/net/grpc/client.js";
import { systemClock } from "../../src/common/host/system-clock.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { surfacesState } from "./surfaces/large-state.js";

const intervalMs = 2_000;
const deadlineMs = 2_000;
const { signal } = new AbortController();
const clock = new SharedTimer(systemClock);
const [address = "", nodesCount = ""] = process.argv.slice(2);
const { host, port } = splitAddress(address);

/** The parent fails if this program has ended. */
function fail(reason: unknown): never {
  console.error(reason);
  process.exit(1);
}

const nodeIds = [...surfacesState(Number(nodesCount), 1).nodes.keys()];
const first = nodeIds.map(async (nodeId, position) => {
  await pause((position * intervalMs) / nodeIds.length);
  const client = new UnaryClient({
    authority: address,
    scheme: "http",
    dial: ({ onOpen, onread }) => connect({ host, port, onread, noDelay: true }, onOpen),
    clock,
    responseBytesMax: 4_096,
    failureOf: ({ details }) => new Error(details),
  });
  const send = async (): Promise<boolean> => {
    const request = { node_id: nodeId, stats: {} };
    const method = wire.MasterService.service.NodeHeartbeat;
    return (await client.call(method, request, { deadlineMs, signal })).ok;
  };
  while (!(await send())) await pause(intervalMs);
  setInterval(() => {
    send().then((isAccepted) => isAccepted || fail(`a heartbeat of ${nodeId} failed`), fail);
  }, intervalMs);
});
await Promise.all(first);
process.send?.("all nodes send heartbeats");
