/** Connects the memory guard of the API to this process and to the other masters. */
import type { Capacity, ServerDeps } from "../api/deps.js";
import type { MemberLink } from "../api/findings/member-link.js";
import { capacitiesKeptMs, capacityTimeoutMs, smallStateBytes } from "../api/limits.js";
import { memoryFindings } from "../api/memory-guard.js";
import { Cache } from "../../common/base/cache.js";
import { MeasuredCapacity, memoryLimits, onLiveHeap } from "../../common/host/memory-capacity.js";
import { stateBytes } from "../state/encoding/state-size.js";

export function withMemoryLimits<Deps extends ServerDeps>(deps: Deps, link: MemberLink): Deps {
  const { self, memberAdmin, controlPlane, ownFindings, clock } = deps;
  const own = new MeasuredCapacity(memoryLimits());
  onLiveHeap((liveBytes) => {
    own.note(liveBytes, () => stateBytes(controlPlane.local().state), clock.monotonicMs());
  });
  const capacityOf = async (nodeId: string, address: string): Promise<Capacity> => {
    const report = await link.report(address, capacityTimeoutMs);
    const { capacityBytes: bytes = Infinity, lastingCapacityBytes: lastingBytes = bytes } =
      "findings" in report ? report : {};
    return { nodeId, bytes, lastingBytes };
  };
  const askOthers = (): Promise<Capacity[]> =>
    Promise.all(
      (memberAdmin?.known()?.members ?? [])
        .filter(({ nodeId, grpcAddress }) => nodeId !== self.nodeId && grpcAddress !== "")
        .map(({ nodeId, grpcAddress }) => capacityOf(nodeId, grpcAddress)),
    );
  const known = new Cache<readonly Capacity[]>(clock, { ttlMs: capacitiesKeptMs });
  return {
    ...deps,
    capacity: own,
    capacities: async (neededBytes) => {
      if (neededBytes <= smallStateBytes) return [];
      const others = await known.get("", askOthers);
      return [{ nodeId: self.nodeId, bytes: own.bytes, lastingBytes: own.lastingBytes }, ...others];
    },
    ownFindings: () => [
      ...(ownFindings?.() ?? []),
      ...memoryFindings(controlPlane.local().state, own.bytes),
    ],
  };
}
