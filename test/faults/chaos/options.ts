/** The command line of `npm run chaos`. */
import { parseArgs } from "node:util";

import { failoverKillsCountMax, lostMastersRunsCountMax, minutesMax } from "./limits.js";
import { faultKinds, type FaultKind } from "./plan.js";

/** Options for one invocation of the program. */
export type Options =
  | {
      readonly kind: "faults";
      readonly minutes: number;
      readonly seed: number;
      /** Keeps logs, data and history even when all is well. */
      readonly keep: boolean;
      /** Runs quidditch-devnode instead of quidditch-node. */
      readonly devnode: boolean;
      readonly without: ReadonlySet<FaultKind>;
    }
  | { readonly kind: "failover"; readonly killsCount: number }
  | { readonly kind: "lostMasters"; readonly runsCount: number };

/** The usage line. */
export const usage: string =
  "usage: npm run chaos -- --minutes M [--seed S] [--keep] [--devnode] [--without KIND,...] | " +
  "--failover N | --lost-masters N";

/**
 * Parses the arguments. `newSeed` is the default seed.
 * @throws Error that describes the invalid argument.
 */
export function parseOptions(args: readonly string[], newSeed: number): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: "string" },
      seed: { type: "string" },
      keep: { type: "boolean" },
      devnode: { type: "boolean" },
      without: { type: "string" },
      failover: { type: "string" },
      "lost-masters": { type: "string" },
    },
  });
  const { minutes, seed, failover, without } = values;
  if (failover !== undefined) {
    return { kind: "failover", killsCount: countOf(values, "failover", failoverKillsCountMax) };
  }
  if (values["lost-masters"] !== undefined) {
    const runsCount = countOf(values, "lost-masters", lostMastersRunsCountMax);
    return { kind: "lostMasters", runsCount };
  }
  const wanted = Number(minutes ?? Number.NaN);
  if (!(wanted > 0 && wanted <= minutesMax)) {
    throw new Error(`--minutes is a number above 0 and up to ${String(minutesMax)}`);
  }
  const chosen = seed === undefined ? newSeed : Number(seed);
  if (!Number.isSafeInteger(chosen) || chosen < 0) throw new Error("--seed is a whole number");
  return {
    kind: "faults",
    minutes: wanted,
    seed: chosen,
    keep: values.keep ?? false,
    devnode: values.devnode ?? false,
    without: kindsOf(without ?? ""),
  };
}

/** Value of a flag that excludes all others. */
function countOf(values: Readonly<Record<string, unknown>>, flag: string, max: number): number {
  if (Object.keys(values).length > 1) throw new Error(`--${flag} stands alone`);
  const count = Number(values[flag]);
  if (Number.isInteger(count) && count >= 1 && count <= max) return count;
  throw new Error(`--${flag} is a whole number from 1 to ${String(max)}`);
}

function kindsOf(text: string): ReadonlySet<FaultKind> {
  const names = text.split(",").filter((name) => name !== "");
  return new Set(
    names.map((name) => {
      const kind = faultKinds.find((known) => known === name);
      if (kind !== undefined) return kind;
      throw new Error(`--without ${name}: the kinds are ${faultKinds.join(", ")}`);
    }),
  );
}
