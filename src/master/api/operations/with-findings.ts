/** Creates the monitor of findings, and lets it call ExplainShard through the local API. */
import type { ServerDeps } from "../deps.js";
import type { MemberLink } from "../findings/member-link.js";
import { FindingsMonitor, type WithFindings } from "../findings/monitor.js";
import { ShardAdvisor } from "../findings/shard-advice.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { LocalApi } from "./local-api.js";
import { readerContext } from "../call-context.js";

const explainBudgetMs = 1_500;

export function withFindings<Deps extends AllocationDeps>(
  deps: Deps,
  link: MemberLink,
): Deps & WithFindings & Pick<ServerDeps, "lossReport"> {
  const api = new LocalApi(deps);
  const advisor = new ShardAdvisor({
    ...deps,
    explainShard: (request) => {
      const { signal } = new AbortController();
      const deadlineMs = deps.clock.monotonicMs() + explainBudgetMs;
      return api.call("ExplainShard", request, readerContext("findings", signal, deadlineMs));
    },
  });
  const monitor = new FindingsMonitor({ ...deps, advisor }, link);
  return {
    ...deps,
    advisor,
    monitor,
    findings: (isForwarded) => monitor.report(isForwarded),
    lossReport: () => monitor.losses.result,
  };
}
