/** Finds founders that share an ID or a name. Each function returns the error message, if any. */
import type { PeerAddress } from "../../../peers/types.js";
import type { ProbedAddress } from "./probe-peers.js";

export function findCopiedDirectory(probed: readonly ProbedAddress[]): string | undefined {
  for (const [i, { address, response }] of probed.entries()) {
    const twin = probed
      .slice(0, i)
      .find((other) => other.response?.memberId === response?.memberId);
    if (response === undefined || twin?.response === undefined) continue;
    if (twin.response.nonce === response.nonce) continue;
    return (
      `${twin.address} and ${address} run on copies of one data directory: ` +
      "stop one of them and empty its data directory"
    );
  }
  return undefined;
}

export function findDuplicate(members: readonly PeerAddress[]): string | undefined {
  for (const [i, member] of members.entries()) {
    const twin = members.slice(0, i).find((other) => other.memberId === member.memberId);
    if (twin !== undefined) {
      return `${twin.address} and ${member.address} are the same member: list each once`;
    }
    const namesake = members.slice(0, i).find((other) => other.nodeId === member.nodeId);
    if (namesake !== undefined) {
      return (
        `${namesake.address} and ${member.address} both have node id ${member.nodeId}: ` +
        "give each master its own --node-id"
      );
    }
  }
  return undefined;
}
