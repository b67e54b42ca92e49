/** The self-check results of a healthy master. */
import type { SelfCheckStats } from "../../../src/cluster/member.js";

export function healthySelfCheck(rest: Partial<SelfCheckStats> = {}): SelfCheckStats {
  return {
    diskFreeBytes: 5000,
    diskLow: false,
    diskCritical: false,
    fallsBehind: false,
    droppedAppendsCount: 0,
    differingMembersCount: 0,
    lags: [],
    ...rest,
  };
}
