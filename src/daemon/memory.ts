/** Connects the memory guard of the API to this process and to the other masters. */
import type { Capacity, ServerDeps } from "../api/deps.js";
import type { MemberLink } from "../api/findings/member-link.js";
import { capacityTimeoutMs } from "../api/limits.js";
import { memoryFindings } from "../api/memory-guard.js";
import { memoryLimits, stateCapacityBytes } from "../host/memory-capacity.js";

export function withMemoryLimits<Deps extends ServerDeps>(deps: Deps, link: MemberLink): Deps {
  const { self, memberAdmin, controlPlane, ownFindings } = deps;
  const capacityBytes = stateCapacityBytes(memoryLimits());
  const capacityOf = async (nodeId: string, address: string): Promise<Capacity> => {
    const report = await link.report(address, capacityTimeoutMs);
    return { nodeId, bytes: ("findings" in report ? report.capacityBytes : undefined) ?? Infinity };
  };
  return {
    ...deps,
    capacityBytes,
    capacities: async () => {
      const others = (memberAdmin?.known()?.members ?? [])
        .filter(({ nodeId, grpcAddress }) => nodeId !== self.nodeId && grpcAddress !== "")
        .map(({ nodeId, grpcAddress }) => capacityOf(nodeId, grpcAddress));
      return [{ nodeId: self.nodeId, bytes: capacityBytes }, ...(await Promise.all(others))];
    },
    ownFindings: () => [
      ...(ownFindings?.() ?? []),
      ...memoryFindings(controlPlane.local().state, capacityBytes),
    ],
  };
}
