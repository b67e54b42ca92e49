/**
 * The table of allowed imports matches the architecture: the modules that handle calls cannot
 * depend on those for rare cases. The gate "imports" holds the sources against the same table.
 */
import { readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { describe, expect, it } from "vitest";

interface Rule {
  readonly from: { readonly path: string };
  readonly to: { readonly path: readonly string[] };
}

interface Boundary {
  readonly name: string;
  readonly from: { readonly path: string };
  readonly to: { readonly path: string };
}

const { allowed, forbidden } = createRequire(import.meta.url)("../../.dependency-cruiser.cjs") as {
  readonly allowed: readonly Rule[];
  readonly forbidden: readonly Boundary[];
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

describe("the five folders of src/", () => {
  const isForbidden = (from: string, to: string): boolean =>
    forbidden
      .filter(({ name }) => name.includes("-imports-"))
      .some((rule) => new RegExp(rule.from.path).test(from) && new RegExp(rule.to.path).test(to));
  const folders = ["cli", "common", "master", "node", "tools"];

  it("are the only ones", () => {
    const entries = readdirSync(new URL("../../src", import.meta.url));
    expect(entries.sort()).toEqual(["bootstrap.mjs", ...folders]);
  });

  it.each([
    ["common", ["common"]],
    ["master", ["common", "master"]],
    ["node", ["common", "node"]],
    ["cli", ["cli", "common"]],
    ["tools", folders],
  ])("let a new file in %s import at most %j", (from, expected) => {
    const open = folders.filter((to) => !isForbidden(`src/${from}/a.ts`, `src/${to}/b.ts`));
    expect(open).toEqual(expected);
  });
});
