/** Which of a host's addresses is advertised, from tables of what the host knows. */
import { describe, expect, it } from "vitest";
import { findAdvertiseAddr } from "../../../../src/common/host/addresses.js";

const patient = { patience: () => new Promise<void>(() => undefined) };

describe("the advertised address", () => {
  it.each([
    {
      name: "comes from the host name if that name resolves to a local interface",
      named: ["127.0.1.1", "10.0.0.5"],
      interfaces: ["10.9.9.9", "10.0.0.5"],
      found: "10.0.0.5",
    },
    {
      name: "comes from an interface if the host name resolves only to a loopback address",
      named: ["127.0.1.1"],
      interfaces: ["127.0.0.1", "10.9.9.9"],
      found: "10.9.9.9",
    },
    {
      name: "is IPv4 if the interfaces have both IPv4 and IPv6 addresses",
      named: [],
      interfaces: ["fd00::1", "10.9.9.9"],
      found: "10.9.9.9",
    },
    {
      name: "is IPv6 if the interfaces have no IPv4 address",
      named: [],
      interfaces: ["::1", "fe80::1", "fd00::1"],
      found: "fd00::1",
    },
    {
      name: "is not found if the host has only loopback and link-local addresses",
      named: ["::1"],
      interfaces: ["127.0.0.1", "169.254.1.1"],
      found: undefined,
    },
  ])("$name", async ({ named, interfaces, found }) => {
    const host = {
      ...patient,
      byName: () => Promise.resolve(named),
      ofInterfaces: () => interfaces,
    };
    const address = found === undefined ? undefined : { address: found, isOwn: true };
    expect(await findAdvertiseAddr(host)).toEqual(address);
  });

  it("is marked as not local if no interface has the host name's address", async () => {
    const byName = (): Promise<string[]> => Promise.resolve(["198.51.100.1"]);
    const host = { ...patient, byName, ofInterfaces: () => ["10.0.0.5"] };
    expect(await findAdvertiseAddr(host)).toEqual({ address: "198.51.100.1", isOwn: false });
  });

  it("comes from a local network interface if the DNS server does not answer", async () => {
    const host = {
      byName: () => new Promise<string[]>(() => undefined),
      ofInterfaces: () => ["192.0.2.7"],
      patience: () => Promise.resolve(),
    };
    expect(await findAdvertiseAddr(host)).toEqual({ address: "192.0.2.7", isOwn: true });
  });

  it("comes from a local network interface if the host name does not resolve", async () => {
    const host = {
      ...patient,
      byName: () => Promise.reject(new Error("ENOTFOUND")),
      ofInterfaces: () => ["192.0.2.7"],
    };
    expect(await findAdvertiseAddr(host)).toEqual({ address: "192.0.2.7", isOwn: true });
  });
});
