/** The settings whose names contain a label of nodes. */

const allocation = "cluster.routing.allocation";
const indexAllocation = "index.routing.allocation";

export type FilterAction = "include" | "require" | "exclude";

/** In the order in which the manual lists them. */
export const filterActions: readonly FilterAction[] = ["include", "require", "exclude"];

const filterHelps: Readonly<Record<FilterAction, string>> = {
  include: "copies go to nodes that match one of these filters",
  require: "copies go to nodes that match all of these filters",
  exclude: "copies never go to nodes that match one of these filters",
};

export const filterPrefixes: Readonly<Record<"cluster" | "index", string>> = {
  cluster: allocation,
  index: indexAllocation,
};

export const forcePrefix: string = `${allocation}.awareness.force.`;

/** Settings whose names contain a node attribute: `PREFIX<attribute>SUFFIX`. */
export interface SettingFamily {
  readonly prefix: string;
  readonly suffix: string;
  readonly help: string;
}

export const settingFamilies: Readonly<Record<"cluster" | "index", readonly SettingFamily[]>> = {
  cluster: [
    {
      prefix: forcePrefix,
      suffix: ".values",
      help: "values of an awareness label that reserve space for copies, even if no node has them",
    },
    ...filterFamilies(allocation),
  ],
  index: filterFamilies(indexAllocation),
};

function filterFamilies(prefix: string): SettingFamily[] {
  return filterActions.map((action) => ({
    prefix: `${prefix}.${action}.`,
    suffix: "",
    help: filterHelps[action],
  }));
}
