/** Which of a host's addresses is advertised, from tables of what the host knows. */
import { describe, expect, it } from "vitest";
import { findAdvertiseAddr } from "../../../src/host/addresses.js";

const patient = { patience: () => new Promise<void>(() => undefined) };

describe("the advertised address", () => {
  it.each([
    { named: ["127.0.1.1", "10.0.0.5"], interfaces: ["10.9.9.9", "10.0.0.5"], found: "10.0.0.5" },
    { named: ["127.0.1.1"], interfaces: ["127.0.0.1", "10.9.9.9"], found: "10.9.9.9" },
    { named: [], interfaces: ["fd00::1", "10.9.9.9"], found: "10.9.9.9" },
    { named: [], interfaces: ["::1", "fe80::1", "fd00::1"], found: "fd00::1" },
    { named: ["::1"], interfaces: ["127.0.0.1", "169.254.1.1"], found: undefined },
  ])(
    "is $found if the host name resolves to $named and the interfaces have $interfaces",
    async ({ named, interfaces, found }) => {
      const host = {
        ...patient,
        byName: () => Promise.resolve(named),
        ofInterfaces: () => interfaces,
      };
      const address = found === undefined ? undefined : { address: found, isOwn: true };
      expect(await findAdvertiseAddr(host)).toEqual(address);
    },
  );

  it("is marked as not local if the host name resolves to no interface's address", async () => {
    const byName = (): Promise<string[]> => Promise.resolve(["198.51.100.1"]);
    const host = { ...patient, byName, ofInterfaces: () => ["10.0.0.5"] };
    expect(await findAdvertiseAddr(host)).toEqual({ address: "198.51.100.1", isOwn: false });
  });

  it("comes from the interfaces when the name server does not answer", async () => {
    const host = {
      byName: () => new Promise<string[]>(() => undefined),
      ofInterfaces: () => ["192.0.2.7"],
      patience: () => Promise.resolve(),
    };
    expect(await findAdvertiseAddr(host)).toEqual({ address: "192.0.2.7", isOwn: true });
  });

  it("comes from the interfaces when the name does not resolve", async () => {
    const host = {
      ...patient,
      byName: () => Promise.reject(new Error("ENOTFOUND")),
      ofInterfaces: () => ["192.0.2.7"],
    };
    expect(await findAdvertiseAddr(host)).toEqual({ address: "192.0.2.7", isOwn: true });
  });
});
