/**
 * The commands of docs/kubernetes*.md, run in their order with stand-ins for helm, kubectl and
 * docker that write down how they were called. Everything that they name must exist: chart values,
 * files, object kinds, and commands of quidditch-admin. test/e2e/kubernetes and test/e2e/packaging run
 * these steps with an API server and the chart.
 */
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeAll, expect, it } from "vitest";
import { parse } from "yaml";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { runBlock, runPage } from "../../support/page-commands.js";
import { recordCalls } from "../../support/stub-programs.js";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const chart = join(root, "config/kubernetes");
let calls: readonly (readonly string[])[] = [];

beforeAll(async () => {
  calls = await recordCalls(["helm", "kubectl", "docker"], async (variables) => {
    await runPage("docs/kubernetes.md", { variables });
    await runPage("docs/kubernetes-recovery.md", { variables });
    await runBlock("docs/upgrade.md", "image.tag=", { variables });
    await runBlock("docs/upgrade.md", "controlPlane.finishUpgrade=", { variables });
  });
  expect(calls.length).toBeGreaterThan(40);
});

/** The words after each one of `flags`. */
function valuesOf(call: readonly string[], ...flags: readonly string[]): readonly string[] {
  return call.flatMap((word, at) => (flags.includes(word) ? [call[at + 1] ?? ""] : []));
}

it("docs/kubernetes*.md sets only values that exist in the Helm chart", () => {
  const values: unknown = parse(readFileSync(join(chart, "values.yaml"), "utf8"));
  const paths = calls
    .filter(([program]) => program === "helm")
    .flatMap((call) => valuesOf(call, "--set"))
    .map((one) => one.split("=")[0] ?? "");
  expect(paths.length).toBeGreaterThan(8);
  for (const path of paths) {
    const found = path.split(".").reduce<unknown>((value, name) => {
      const members = typeof value === "object" && value !== null ? Object.entries(value) : [];
      return new Map<string, unknown>(members).get(name);
    }, values);
    expect(found, path).toBeDefined();
  }
});

it("docs/kubernetes*.md calls quidditch-admin with valid arguments", () => {
  const commands = calls
    .map((call) => call.slice(call.indexOf("--") + 1))
    .filter(([program]) => program === "quidditch-admin");
  expect(commands.length).toBeGreaterThan(10);
  for (const [, ...args] of commands) {
    expect(parseAdminArguments(args).kind, args.join(" ")).not.toBe("help");
  }
});

it("docs/kubernetes*.md names only existing files and object kinds", () => {
  const files = calls.flatMap((call) => valuesOf(call, "-f"));
  // The page shows the content of these.
  const shown = ["books.yaml", "-"];
  const missing = files.filter((file) => !shown.includes(file) && !existsSync(join(root, file)));
  expect(missing).toEqual([]);
  const kinds = new Set(
    readdirSync(join(chart, "crds")).flatMap((file) => {
      const text = readFileSync(join(chart, "crds", file), "utf8");
      const { spec } = parse(text) as { readonly spec: { readonly names: Names } };
      const { plural, singular, shortNames = [] } = spec.names;
      return [plural, singular, ...shortNames];
    }),
  );
  const named = calls
    .filter(([program]) => program === "kubectl")
    .flatMap((call) => call.slice(1, call.includes("--") ? call.indexOf("--") : undefined))
    .flatMap((word) => word.split(","))
    .map((word) => word.split("/")[0] ?? "")
    .filter((word) => /^(qidx|qnode|qcluster|qmaster|quidditch[a-z]+)$/.test(word));
  expect(named.length).toBeGreaterThan(10);
  expect(named.filter((name) => !kinds.has(name))).toEqual([]);
});

interface Names {
  readonly plural: string;
  readonly singular: string;
  readonly shortNames?: readonly string[];
}
