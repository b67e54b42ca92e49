/** Each master names the data nodes that it refuses. */
import { expect, it } from "vitest";

import { RefusedNodes } from "../../../../../src/master/api/refused-nodes.js";
import type { NodeRecord } from "../../../../../src/common/model/model.js";

const node: Pick<NodeRecord, "nodeId" | "nodeType" | "bindAddr" | "capabilities"> = {
  ...{ nodeId: "n1", nodeType: "data", bindAddr: "10.0.0.1", capabilities: [] },
};

interface Peer {
  readonly listener?: string;
  readonly host?: string;
  readonly reason: string;
  readonly subject?: string;
}

function refusedAfter(
  times: number,
  peer: Peer,
): { readonly refused: RefusedNodes; readonly clock: { nowMs: number } } {
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const refused = new RefusedNodes(clock);
  for (let n = 0; n < times; n += 1) {
    refused.addConnection({ listener: "grpc", host: "10.0.0.1", ...peer });
  }
  return { refused, clock };
}

const plain = { reason: "it speaks plain text" };

it.each([
  ["a registered node that does not use TLS", plain, ["n1"], "warning", "the API requires TLS"],
  ["an unknown host", { ...plain, host: "10.0.0.9" }, ["10.0.0.9"], "info", "10.0.0.9 are refused"],
  [
    "a node with a revoked certificate",
    { reason: "its certificate was revoked", subject: "quidditch://c/node/n7" },
    ["n7"],
    "warning",
    "its certificate was revoked",
  ],
  [
    "a node that does not trust the master's CA",
    { reason: "ERR_SSL_TLSV1_ALERT_UNKNOWN_CA" },
    ["n1"],
    "warning",
    "rejected the certificate of this master",
  ],
] as const)("a master reports repeated failed connections from %s", (...row) => {
  const [, peer, subjects, severity, text] = row;
  const found = refusedAfter(3, peer).refused.findings([node as NodeRecord]);
  expect(found).toMatchObject([{ kind: "node_cannot_register", subjects, severity }]);
  expect(found[0]?.text).toContain(text);
});

it.each([
  ["a port scan", 1, plain],
  ["a rejected HTTP client", 5, { ...plain, listener: "http" }],
  [
    "a user with a revoked client certificate",
    5,
    { reason: "revoked", subject: "quidditch://c/client/ann" },
  ],
])("a master does not report %s as a rejected data node", (_name, times, peer) => {
  expect(refusedAfter(times, peer).refused.findings([node as NodeRecord])).toEqual([]);
});

it("a master's warning about a rejected data node expires after the node stops trying to connect", () => {
  const { refused, clock } = refusedAfter(3, plain);
  clock.nowMs = 31_000;
  expect(refused.findings([node as NodeRecord])).toEqual([]);
});

it("a master reports a node whose registration keeps failing, until that node registers", () => {
  const { refused } = refusedAfter(0, plain);
  const error = { message: "node [n3] still answers at its registered address" };
  const denied = { name: "RegisterNode", peer: "10.0.0.3:4711", caller: { nodeId: "n3" }, error };
  for (let n = 0; n < 3; n += 1) refused.addDenial(denied);
  expect(refused.findings([])).toMatchObject([
    { subjects: ["n3"], text: expect.stringContaining(error.message) as string },
  ]);
  refused.resolve("10.0.0.3", "n3");
  expect(refused.findings([])).toEqual([]);
});
