/** The kinds of steps from which plans.ts builds the runs of `.ci/run`. */
import type { ModeName } from "../sim/mode.js";

export interface Step {
  /** Steps with the same name are equal in all runs, so that `--step` can find them. */
  readonly name: string;
  /** Programs with their arguments. Each starts after the one before it has succeeded. */
  readonly commands: readonly (readonly string[])[];
  /** Files that the step runs with `npm test`. Its report is then part of the totals. */
  readonly testFiles?: readonly string[];
  /** True if the step starts real masters or data nodes, which need processor time in real time. */
  readonly startsClusters?: true;
  /** True if the step needs the programs that `downloads` installs. */
  readonly needsDownloads?: true;
  /** Only these steps get `QUIDDITCH_API_SERVER`, which older releases may reject as unknown. */
  readonly needsApiServer?: true;
  /** Without root, the step is skipped. */
  readonly needsRoot?: true;
  /** In a shallow clone that lacks this commit, the step is skipped. */
  readonly needsCommit?: string;
  /** True if the step prints `NAME=VALUE` lines for the environment of later steps. */
  readonly setsVariables?: true;
}

/** Steps that run at the same time, one for each core, and start in this order. */
export type Stage = readonly Step[];

const cache = globalThis.process.env["QUIDDITCH_CACHE"] ?? "/var/tmp/quidditch";
const installClients = "test/compatibility/opensearch/clients/install.sh";
const machinesScript = "test/e2e/packaging/machines.sh";
const withClusters = { startsClusters: true, needsDownloads: true } as const;

export const build: Step = script("build", "build");

/** The clients need Java and pip from the first stage. */
export const downloads: readonly Stage[] = [
  [
    { name: "debian-programs", commands: [["test/ci/install-debian.sh"]] },
    { name: "conda-programs", commands: [["test/ci/install-conda.sh"]], setsVariables: true },
  ],
  [{ name: "clients", commands: [[installClients]] }],
];

export const downloadPrograms: Step = {
  name: "download-programs",
  commands: [[installClients, "--programs"]],
  needsDownloads: true,
};

/** `words` are the name of an npm script and its arguments, separated by spaces. */
export function script(name: string, words: string): Step {
  const [scriptName = "", ...args] = words.split(" ");
  return { name, commands: [["npm", "run", scriptName, "--", ...args]] };
}

/** Runs `npm test` with `args`, which must select exactly `testFiles`. */
export function tests(
  name: string,
  testFiles: readonly string[],
  args: readonly string[] = testFiles,
): Step {
  const commands = [["npm", "test", "--", ...args]];
  return { name, commands, testFiles, needsApiServer: true, ...withClusters };
}

export interface Batch {
  readonly mode: ModeName;
  readonly from: number | "random";
  readonly seedsCount: number;
  readonly jobsCount?: number;
}

/** A batch also fails if an important event never occurred: see test/sim/small-batches.ts. */
export function simulation(prefix: string, { mode, from, seedsCount, jobsCount = 1 }: Batch): Step {
  const words = `sim --mode ${mode} --from ${from} --seeds ${seedsCount} --jobs ${jobsCount}`;
  return script(`${prefix}-${mode}`, words);
}

export function realProcesses(name: string, words: string): Step {
  return { ...script(name, words), ...withClusters };
}

export function chaos(name: string, flags: string): Step {
  return { ...realProcesses(name, `chaos ${flags}`), needsRoot: true };
}

const releases = {
  "0.1": "af3d517",
  "0.2": "5eabc74",
  "0.5": "5c680e8",
  "0.6": "4c044e7",
  "0.7": "01c9ae8a9",
};

export function upgrade(release: keyof typeof releases, kind?: "data-nodes" | "moving"): Step {
  const [name, flag] = kind === undefined ? ["", ""] : [`-${kind}`, ` --${kind}`];
  const commit = releases[release];
  return {
    ...realProcesses(
      `upgrade${name}-from-${release}`,
      `upgrade --from ${commit} --steady 0.1${flag}`,
    ),
    needsCommit: commit,
    ...(kind === "moving" && { needsApiServer: true }),
  };
}

/** Builds the Debian package with `packageFlags`, and tests it on machines with systemd. */
export function machines(name: string, packageFlags: string[], flags: string[] = []): Step {
  const commands = [
    // machines.sh would skip itself without these.
    ["bash", "-c", "hash systemd-nspawn mmdebstrap ip"],
    ["test/e2e/packaging/debian-root.sh", cache],
    ["npm", "run", "package", "--", "--arch", "x64", ...packageFlags],
    [machinesScript, ...flags],
  ];
  return { name, commands, needsRoot: true, ...withClusters };
}

/** Tests the chart on a real Kubernetes. */
export function pods(name: string, flags: readonly string[]): Step {
  const commands = [
    ["bash", "-c", "hash jq gcc"],
    ["npm", "run", "pods", "--", ...flags],
  ];
  return { name, commands, ...withClusters };
}
