/** Formats and compares addresses such as `host:port`. */

export function hostPortText(address: { readonly host: string; readonly port: number }): string {
  const { host, port } = address;
  return `${host.includes(":") ? `[${host}]` : host}:${String(port)}`;
}

/**
 * Splits `host:port`, which must contain the colon, and removes the brackets of an IPv6 host. If
 * the port is empty or not a number, `port` is 0.
 */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[(.*)\]$/, "$1");
  return { host, port: Number(address.slice(colon + 1)) || 0 };
}

/** Returns the host of a host:port, without the prefix `::ffff:` of IPv4-mapped addresses. */
export function hostOf(peer: string): string {
  const colon = peer.lastIndexOf(":");
  return bareHost(colon < 0 ? peer : peer.slice(0, colon));
}

/** Removes the brackets of an IPv6 host, and the prefix of an IPv4-mapped address. */
export function bareHost(host: string): string {
  const bare = host.replace(/^\[(.*)\]$/, "$1");
  return bare.replace(/^::ffff:(?=\d+\.\d+\.\d+\.\d+$)/i, "");
}

/**
 * Returns the same text for all forms of an address. As in DNS, upper and lower case are equal, and
 * a final dot has no meaning.
 */
export function comparableAddress(address: string): string {
  const { host, port } = splitAddress(address);
  return `${comparableHost(host)} ${String(port)}`;
}

export function isLoopback(address: string): boolean {
  return /^(localhost|127(\.\d+){3}|0:0:0:0:0:0:0:1) /.test(comparableAddress(address));
}

/** Expands IPv6 addresses. An IPv4 address in IPv6 form becomes an IPv4 address. */
function comparableHost(host: string): string {
  const text = host.toLowerCase();
  if (!text.includes(":")) return text.replace(/\.$/, "");
  const [address = "", zone = ""] = text.split("%");
  const [head = "", tail = ""] = address.split("::");
  const [left, right] = [groupsOf(head), groupsOf(tail)];
  const gap = address.includes("::") ? 8 - left.length - right.length : 0;
  const groups = [...left, ...Array<number>(Math.max(0, gap)).fill(0), ...right];
  const plain = groups.map((group) => group.toString(16)).join(":");
  if (!plain.startsWith("0:0:0:0:0:ffff:")) return zone === "" ? plain : `${plain}%${zone}`;
  return groups
    .slice(6)
    .flatMap((group) => [group >> 8, group & 255])
    .join(".");
}

/**
 * Returns the 16-bit groups of a part of an IPv6 address. The part can end in IPv4 form, as in
 * `ffff:10.0.0.1`.
 */
function groupsOf(part: string): number[] {
  if (part === "") return [];
  return part.split(":").flatMap((group) => {
    if (!group.includes(".")) return [Number.parseInt(group, 16)];
    const [a = 0, b = 0, c = 0, d = 0] = group.split(".").map(Number);
    return [a * 256 + b, c * 256 + d];
  });
}

export function areSameAddresses(list: readonly string[], other: readonly string[]): boolean {
  const one = new Set(list.map(comparableAddress));
  const two = new Set(other.map(comparableAddress));
  return one.size === two.size && [...one].every((address) => two.has(address));
}

/**
 * Host name of callers on the local Unix socket. They appear as `socket:N`, which differs from
 * every IP address.
 */
export const localPeerHost = "socket";

interface Connected {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

/** Returns `address:port`, with IPv6 addresses as the system formats them. */
export function peerNameOf(connection: object): string {
  const { remoteAddress, remotePort } = connection as Connected;
  return remoteAddress === undefined ? "unknown" : `${remoteAddress}:${String(remotePort)}`;
}
