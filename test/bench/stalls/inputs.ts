/** All inputs of the stalls benchmark, and the check that they cover each route and method. */
import { dashboardRoutes } from "../../../src/master/api/dashboard/routes.js";
import { routes } from "../../../src/master/api/http/routes.js";
import { methodNames } from "../../../src/common/net/protocol/methods.js";
import { targetOf, type DescribedRoute, type Input } from "./input.js";
import { finalInput, limitInputs } from "./limit-inputs.js";
import { methodInputs, standardServiceInputs } from "./method-inputs.js";
import { routeInputs } from "./route-inputs.js";

const allRoutes: readonly DescribedRoute[] = [
  ...routes,
  // These routes do not declare their parameters.
  ...dashboardRoutes.map((route) => ({ ...route, parameters: ["from", "find", "index", "node"] })),
];

export const targets: readonly string[] = [...allRoutes.map(targetOf), ...methodNames];

/** `listenerPort` is a loopback port of the benchmark, which nodes give as their address. */
export function allInputs(listenerPort: number): readonly Input[] {
  return [
    ...routeInputs(allRoutes),
    ...methodInputs(listenerPort),
    ...standardServiceInputs(),
    ...limitInputs(),
    finalInput,
  ];
}

export function targetsWithoutInput(inputs: readonly Input[]): readonly string[] {
  const covered = new Set(inputs.map(({ target }) => target));
  return targets.filter((target) => !covered.has(target));
}

export function titleOf({ target, name }: Input): string {
  return `${target} (${name})`;
}
