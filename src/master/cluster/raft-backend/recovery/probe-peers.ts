/**
 * Probes the addresses of other masters during startup and recovery. A probe is a call to the Raft
 * port that returns the identity and the cluster of the process there.
 */
import { MasterError } from "../../../../common/base/errors.js";
import type { PeerProbeResponse, ProbeNotice, Transport } from "../../../peers/types.js";
import { bootstrapProbeTimeoutMs } from "../../limits.js";

export interface ProbedAddress {
  readonly address: string;
  readonly response: PeerProbeResponse | undefined;
  /** Name of the service that responded instead of a Raft port, if known. */
  readonly service?: string | undefined;
}

export async function probeAll(
  addresses: readonly string[],
  { transport }: { readonly transport: Pick<Transport, "probe"> },
  notice: ProbeNotice = {},
): Promise<ProbedAddress[]> {
  const probe = async (address: string): Promise<ProbedAddress> => {
    const probing = transport.probe(address, bootstrapProbeTimeoutMs, notice);
    try {
      return { address, response: await probing };
    } catch (thrown) {
      const service = thrown instanceof MasterError ? thrown.details["service"] : undefined;
      return { address, response: undefined, service: service?.toString() };
    }
  };
  return Promise.all(addresses.map(probe));
}

export function noResponseText(probed: readonly ProbedAddress[]): string {
  const silent = probed.filter((one) => one.response === undefined && one.service === undefined);
  const silence = `no response from ${silent.map(({ address }) => address).join(", ")}`;
  const parts = [wrongPortsText(probed), silent.length === 0 ? "" : silence];
  return parts.filter((part) => part !== "").join("; ");
}

/** Describes the addresses that another service uses, or returns an empty text. */
export function wrongPortsText(probed: readonly ProbedAddress[]): string {
  const found = probed.flatMap(({ address, service }) =>
    service === undefined ? [] : `${address} is ${service}`,
  );
  if (found.length === 0) return "";
  return `wrong ports in peers: ${found.join(", ")}; list Raft ports instead (raft_port)`;
}
