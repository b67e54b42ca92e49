/**
 * The table of allowed imports matches the architecture: the modules that handle calls cannot
 * depend on those for rare cases. The gate "imports" holds the sources against the same table.
 */
import { createRequire } from "node:module";
import { describe, expect, it } from "vitest";

interface Rule {
  readonly from: { readonly path: string };
  readonly to: { readonly path: readonly string[] };
}

const { allowed } = createRequire(import.meta.url)("../../.dependency-cruiser.cjs") as {
  readonly allowed: readonly Rule[];
};

function isAllowed(from: string, to: string): boolean {
  return allowed.some(
    (rule) =>
      new RegExp(rule.from.path).test(from) &&
      rule.to.path.some((path) => new RegExp(path).test(to)),
  );
}

const raft = "src/master/cluster/raft-backend";

describe("the dependency rules", () => {
  it.each([
    [`${raft}/replica/replica.ts`, `${raft}/recovery/healing.ts`],
    [`${raft}/replica/reads.ts`, `${raft}/membership/leader-admin.ts`],
    [`${raft}/replica/driver.ts`, `${raft}/persistence/persistence.ts`],
    [`${raft}/persistence/restore.ts`, `${raft}/recovery/revival.ts`],
    ["src/master/cluster/machine/machine.ts", `${raft}/replica/driver.ts`],
    ["src/master/placement/view/loads.ts", "src/master/placement/rules/decider.ts"],
    ["src/master/placement/rules/decider.ts", "src/master/placement/balancer/planner.ts"],
    ["src/master/placement/assignment/moves.ts", "src/master/placement/explain/explain.ts"],
    ["src/common/net/http2/server-connection.ts", "src/common/net/grpc/server-call.ts"],
    ["src/master/state/commands.ts", "src/master/raft/types.ts"],
  ])("do not let a layer import a higher or unrelated layer (%s imports %s)", (from, to) => {
    expect(isAllowed(from, to)).toBe(false);
  });

  it.each([
    [`${raft}/recovery/self-check.ts`, `${raft}/replica/disk-watch.ts`],
    [`${raft}/running-member.ts`, `${raft}/recovery/self-check.ts`],
    [`${raft}/replica/replica.ts`, "src/master/cluster/machine/machine.ts"],
    ["src/common/net/grpc/server-call.ts", "src/common/net/http2/server-connection.ts"],
  ])("let a layer import a lower layer (%s imports %s)", (from, to) => {
    expect(isAllowed(from, to)).toBe(true);
  });
});
