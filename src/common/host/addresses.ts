/**
 * Finds an address under which other machines can reach this host, if the configuration has none.
 */
import { lookup } from "node:dns/promises";
import { isIPv6 } from "node:net";
import { hostname, networkInterfaces } from "node:os";
import { setTimeout } from "node:timers/promises";
import { nameLookupMs } from "./limits.js";

export interface HostAddresses {
  /** Addresses of the host name, the preferred one first. */
  readonly byName: () => Promise<readonly string[]>;
  readonly ofInterfaces: () => readonly string[];
  /** Resolves after the maximum time for the DNS lookup in `byName`. */
  readonly patience: () => Promise<void>;
}

export interface AdvertisedAddress {
  readonly address: string;
  /**
   * False if no interface of this host has the address, for example with NAT or a wrong DNS entry.
   */
  readonly isOwn: boolean;
}

const thisHost: HostAddresses = {
  byName: () => addressesOf(hostname()),
  ofInterfaces: () =>
    Object.values(networkInterfaces()).flatMap((entries) =>
      (entries ?? []).map((entry) => entry.address),
    ),
  patience: () => setTimeout(nameLookupMs, undefined, { ref: false }),
};

export async function addressesOf(name: string): Promise<readonly string[]> {
  const found = await lookup(name, { all: true });
  return found.map((entry) => entry.address);
}

/**
 * Returns the first address of the host name that is not a loopback address. Otherwise, returns the
 * address of a network interface, preferably IPv4. Undefined without a network.
 */
export async function findAdvertiseAddr(
  host: HostAddresses = thisHost,
): Promise<AdvertisedAddress | undefined> {
  const named = await Promise.race([host.byName(), host.patience()]).catch(() => undefined);
  const byName = named?.find((address) => isReachable(address));
  const own = host.ofInterfaces().filter((address) => isReachable(address));
  if (byName !== undefined) return { address: byName, isOwn: own.includes(byName) };
  const address = own.find((one) => !isIPv6(one)) ?? own[0];
  return address === undefined ? undefined : { address, isOwn: true };
}

/** Loopback and link-local addresses are not valid on other hosts. */
function isReachable(address: string): boolean {
  return !/^(127\.|169\.254\.|::1$|fe[89ab][0-9a-f]:|::ffff:127\.)/i.test(address);
}
