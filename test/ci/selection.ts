/** Turns the arguments of `.ci/run` into the stages to run. */
import { allPlan, longParts, pushPlan } from "./plans.js";
import { build, downloads, type Stage, type Step } from "./steps.js";

export const usage: string = `usage: .ci/run               the checks of a push, within 20 minutes
       .ci/run --all         all but the long tests, in about an hour
       .ci/run --long [PART] all long parts, or one of them
       .ci/run --step NAME   one step of any run
       .ci/run --parts       the names of the long parts
       .ci/run --steps       the names of the steps`;

/** Returns each step of each run once. */
export function everyStep(commit: string): Step[] {
  const stages = [[build], ...downloads, ...pushPlan(commit), ...allPlan(commit)];
  const steps = [...stages, ...longParts().values()].flat();
  return [...new Map(steps.map((step) => [step.name, step])).values()];
}

/** Returns the stages, after the build and the downloads that they need, or an error message. */
export function stagesOf(args: readonly string[], commit: string): Stage[] | string {
  const stages = requestedStages(args, commit);
  if (typeof stages === "string") return stages;
  const steps = stages.flat();
  const setup = [[build], ...(steps.some((step) => step.needsDownloads) ? downloads : [])];
  return [...setup.filter((stage) => !stage.some((step) => steps.includes(step))), ...stages];
}

function requestedStages(args: readonly string[], commit: string): Stage[] | string {
  const [flag, name, ...others] = args;
  const oneByOne = (steps: readonly Step[]): Stage[] => steps.map((step) => [step]);
  if (others.length > 0) return `unexpected argument: ${others.join(" ")}`;
  if (flag === undefined) return pushPlan(commit);
  if (flag === "--all" && name === undefined) return allPlan(commit);
  if (flag === "--long") {
    if (name === undefined) return oneByOne([...longParts().values()].flat());
    const part = longParts().get(name);
    return part ? oneByOne(part) : `there is no long part ${name}; --parts lists them`;
  }
  if (flag === "--step") {
    if (name === undefined) return "--step needs the name of a step; --steps lists them";
    const step = everyStep(commit).find((one) => one.name === name);
    return step ? [[step]] : `there is no step ${name}; --steps lists them`;
  }
  return `unexpected argument: ${flag === "--all" ? String(name) : flag}`;
}
