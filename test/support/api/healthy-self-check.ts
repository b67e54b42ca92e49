/** Builds the result of a master's periodic check of its disk and peers. Default: healthy. */
import type { SelfCheckStats } from "../../../src/master/cluster/member.js";

export function healthySelfCheck(overrides: Partial<SelfCheckStats> = {}): SelfCheckStats {
  return {
    diskFreeBytes: 5000,
    diskLow: false,
    diskCritical: false,
    fallsBehind: false,
    droppedAppendsCount: 0,
    differingMembersCount: 0,
    lags: [],
    ...overrides,
  };
}
