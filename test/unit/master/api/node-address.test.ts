import { describe, expect, it } from "vitest";

import { hostOf } from "../../../../src/common/base/host-port.js";
import { resolveNodeHost } from "../../../../src/master/api/operations/node-registration.js";

describe("the address that a master stores for a registering node", () => {
  const remote = { peerHost: "10.1.2.3", advertiseHost: "10.1.2.1" };
  it.each([
    ["the IP address that the node sends", { claimed: "10.9.9.9", ...remote }, "10.9.9.9"],
    [
      "the host name that the node sends",
      { claimed: "data-1.example", ...remote },
      "data-1.example",
    ],
    ["127.0.0.1 if the node sends that address", { claimed: "127.0.0.1", ...remote }, "127.0.0.1"],
    ["the source IP if the node sends no address", { claimed: "", ...remote }, "10.1.2.3"],
    [
      "the source IP if the node sends the wildcard address 0.0.0.0",
      { claimed: "0.0.0.0", ...remote },
      "10.1.2.3",
    ],
    [
      "the source IP if the node sends the wildcard address ::",
      { claimed: "::", ...remote },
      "10.1.2.3",
    ],
    [
      "the source IP if the node sends the wildcard address [::]",
      { claimed: "[::]", ...remote },
      "10.1.2.3",
    ],
    [
      "the source IP if the node sends the wildcard address 0:0:0:0:0:0:0:0",
      { claimed: "0:0:0:0:0:0:0:0", ...remote },
      "10.1.2.3",
    ],
    [
      "the plain IPv4 address if the source IP is IPv4-mapped",
      { claimed: "0.0.0.0", peerHost: "::ffff:10.1.2.3", advertiseHost: "10.1.2.1" },
      "10.1.2.3",
    ],
    [
      "the IPv6 source address if the node sends a wildcard address",
      { claimed: "::", peerHost: "fd00::7", advertiseHost: "10.1.2.1" },
      "fd00::7",
    ],
    [
      "the master's own host if the node connects over IPv4 loopback",
      { claimed: "0.0.0.0", peerHost: "127.0.0.1", advertiseHost: "10.1.2.1" },
      "10.1.2.1",
    ],
    [
      "the master's own host if the node connects over IPv6 loopback",
      { claimed: "", peerHost: "::1", advertiseHost: "10.1.2.1" },
      "10.1.2.1",
    ],
    [
      "127.0.0.1 if both the node and the master use loopback",
      { claimed: "0.0.0.0", peerHost: "127.0.0.1", advertiseHost: "127.0.0.1" },
      "127.0.0.1",
    ],
    [
      "127.0.0.1 if the node uses loopback and the master advertises 0.0.0.0",
      { claimed: "0.0.0.0", peerHost: "127.0.0.1", advertiseHost: "0.0.0.0" },
      "127.0.0.1",
    ],
    [
      "0.0.0.0 if the node sends that address and the source IP is unknown",
      { claimed: "0.0.0.0", peerHost: "unknown", advertiseHost: "10.1.2.1" },
      "0.0.0.0",
    ],
  ])("is %s", (_what, claim, host) => {
    expect(resolveNodeHost(claim)).toBe(host);
  });
});

describe("parsing of a caller's address", () => {
  it.each([
    ["10.0.0.1:5000", "10.0.0.1"],
    ["::ffff:10.0.0.1:5000", "10.0.0.1"],
    ["::1:5000", "::1"],
    ["[fd00::1]:5000", "fd00::1"],
    ["unknown", "unknown"],
  ])("removes the port, if any, from '%s' and returns '%s'", (peer, host) => {
    expect(hostOf(peer)).toBe(host);
  });
});
