/** The runs of `.ci/run` together omit nothing. */
import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";

import { modeNames } from "../sim/mode.js";
import { allPlan, longParts, pushPlan, slowSharesCount } from "./plans.js";
import { everyStep, stagesOf } from "./selection.js";
import type { Stage, Step } from "./steps.js";
import { filesOf, filesUpTo, root, runOf } from "./test-files.js";

const commit = "01c9ae8a9";
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const filesIn = (stages: readonly Stage[]): string[] =>
  stages.flatMap((stage) => stage.flatMap((step) => step.testFiles ?? [])).sort();
const longSteps = [...longParts().values()];
const commandOf = (step: Step): string => step.commands.flat().join(" ");

describe("the test files", () => {
  const files = globSync("{src,test}/**/*.{test,spec}.*", { cwd: root }).sort();

  it("are each in exactly one long part", () => {
    expect(files.length).toBeGreaterThan(500);
    expect(files.filter((file) => runOf(file) === undefined)).toEqual([]);
    expect(filesIn(longSteps)).toEqual(files);
  });

  it("are all in --all, except the long ones", () => {
    const expected = files.filter((file) => !file.endsWith(".long.test.ts"));
    expect(filesIn(allPlan(commit))).toEqual(expected);
  });

  it.each(["a.fast.test.ts", "a.slow.long.test.ts", "a.test.mjs", "a.spec.ts", "a.ts"])(
    "belong to no run with a name like %s",
    (name) => {
      expect(runOf(`test/unit/${name}`)).toBeUndefined();
    },
  );

  it("that vitest.config.mjs names exist", () => {
    const named = read("vitest.config.mjs").match(/(?<=^ {2}")test\/[\w/-]+/gm) ?? [];
    expect(named).toContain("test/bench/work-budgets");
    expect(named.filter((name) => !files.some((file) => file.startsWith(`${name}.`)))).toEqual([]);
  });
});

describe("the run of a push", () => {
  const plans = Array.from({ length: 200 }, (_, at) => pushPlan(`commit-${at}`));

  it("has the fast files, the files for each push, and one share of the slow ones", () => {
    const always = filesUpTo("push");
    const shares = plans.map((plan) => {
      const files = new Set(filesIn(plan));
      expect(always.filter((file) => !files.delete(file))).toEqual([]);
      return [...files].join(" ");
    });
    const different = [...new Set(shares)];
    expect(different).toHaveLength(slowSharesCount);
    expect(different.flatMap((share) => share.split(" ")).sort()).toEqual(filesOf("all"));
  });

  it.each(modeNames)("has other seeds of the mode %s for each commit", (mode) => {
    const commands = plans.flat(2).filter(({ name }) => name === `new-seeds-${mode}`);
    expect(new Set(commands.map(commandOf)).size).toBe(plans.length);
  });

  it("is the same for the same commit", () => {
    expect(pushPlan("commit-0")).toEqual(plans[0]);
  });

  it("calls npm test without a selection, as the README does", () => {
    expect(pushPlan(commit).flat().map(commandOf)).toContain("npm test --");
  });
});

describe("the steps", () => {
  const stages = [...pushPlan(commit), ...allPlan(commit)];
  const steps = everyStep(commit);

  it("with real clusters never run beside other kinds of steps", () => {
    const mixed = stages.filter(
      (stage) => new Set(stage.map((one) => one.startsClusters)).size > 1,
    );
    expect(mixed).toEqual([]);
  });

  it("never run beside a chaos run", () => {
    const withChaos = stages.filter((stage) =>
      stage.some((step) => commandOf(step).startsWith("npm run chaos")),
    );
    expect(new Set(withChaos.map((stage) => stage.length))).toEqual(new Set([1]));
  });

  it("can be repeated by their names", () => {
    const byName = new Map(steps.map((step) => [step.name, step]));
    for (const step of [...stages, ...longSteps].flat())
      expect(byName.get(step.name)).toEqual(step);
  });

  it("call only existing scripts, and never npm test with an empty list of files", () => {
    const { scripts } = JSON.parse(read("package.json")) as { readonly scripts: object };
    for (const [program = "", verb, name = ""] of steps.flatMap((step) => step.commands)) {
      if (verb === "run") expect(scripts).toHaveProperty([name]);
      if (program.includes("/")) expect(existsSync(join(root, program)), program).toBe(true);
    }
    expect(steps.filter((step) => step.testFiles?.length === 0)).toEqual([]);
  });
});

describe("the arguments of .ci/run", () => {
  const namesOf = (words: string): string[] | string => {
    const stages = stagesOf(words.split(" "), commit);
    return typeof stages === "string" ? stages : stages.flat().map(({ name }) => name);
  };

  it.each([
    ["--step build", ["build"]],
    ["--step check", ["build", "check"]],
    ["--step chaos", ["build", "debian-programs", "conda-programs", "clients", "chaos"]],
    ["--long sim-moves", ["build", "random-seeds-move", "random-seeds-disaster"]],
  ])("%s runs what it names, after the build and the downloads that it needs", (words, names) => {
    expect(namesOf(words)).toEqual(names);
  });

  it.each([
    ["--step", "--step needs the name of a step; --steps lists them"],
    ["--step nothing", "there is no step nothing; --steps lists them"],
    ["--long nothing", "there is no long part nothing; --parts lists them"],
    ["--long pods pods", "unexpected argument: pods"],
    ["--all check", "unexpected argument: check"],
    ["--fast", "unexpected argument: --fast"],
  ])("%s is rejected", (words, message) => {
    expect(namesOf(words)).toBe(message);
  });
});
