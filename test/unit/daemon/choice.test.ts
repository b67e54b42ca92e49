/** The full decision table: the known facts, the resulting mode, and the line that explains it. */
import { describe, expect, it } from "vitest";
import { chooseMode, type ModeFacts } from "../../../src/daemon/mode.js";

/** A machine on which nothing was configured and nothing ran. */
const bare: ModeFacts = {
  asked: "auto",
  askedAt: "m.yml:1",
  dataDir: "/d",
  holdsCluster: false,
  peersCount: 0,
  join: false,
  isPod: false,
  missingFile: undefined,
  kubernetesKeys: [],
  logProblem: undefined,
};
const pod = { isPod: true } as const;
const server = { kubernetesKeys: ["kubernetes_server"] } as const;
const kubernetes = { asked: "kubernetes" } as const;
const elseRaft = ". To use the disks of the masters, set control_plane_mode: raft";
const install =
  "the Kubernetes API knows no quidditchlogs: install the custom resources with " +
  "`kubectl apply -f config/kubernetes/crds`";
const nameServer =
  "this is not a pod: set kubernetes_server, kubernetes_ca_file and kubernetes_token_file";
const moveIt =
  "control_plane_mode is kubernetes (m.yml:1), but /d belongs to a Raft cluster. To move that cluster: " +
  "quidditch-admin cluster move --to kubernetes. For another cluster, change data_dir";

type Row = readonly [
  name: string,
  facts: Partial<ModeFacts>,
  mode: "raft" | "kubernetes" | "refused",
  why: string,
];

const rows: readonly Row[] = [
  // An explicit setting wins, unless it would abandon a Raft cluster.
  ["nothing said", { asked: "raft", askedAt: "default" }, "raft", "it is the default"],
  ["raft in a pod", { asked: "raft", ...pod }, "raft", "control_plane_mode is set (m.yml:1)"],
  [
    "raft, with data",
    { asked: "raft", holdsCluster: true },
    "raft",
    "control_plane_mode is set (m.yml:1)",
  ],
  [
    "kubernetes in a pod",
    { ...kubernetes, ...pod },
    "kubernetes",
    "control_plane_mode is set (m.yml:1)",
  ],
  [
    "kubernetes, with a server",
    { ...kubernetes, ...server },
    "kubernetes",
    "control_plane_mode is set (m.yml:1)",
  ],
  [
    "kubernetes, with peers",
    { ...kubernetes, ...pod, peersCount: 3 },
    "kubernetes",
    "control_plane_mode is set (m.yml:1)",
  ],
  ["kubernetes, with data", { ...kubernetes, ...pod, holdsCluster: true }, "refused", moveIt],
  [
    "kubernetes on a bare machine",
    kubernetes,
    "refused",
    `the mode is kubernetes, because control_plane_mode is set (m.yml:1), but ${nameServer}${elseRaft}`,
  ],
  [
    "kubernetes without the log",
    { ...kubernetes, ...pod, logProblem: install },
    "refused",
    install + elseRaft,
  ],
  // The mode of a cluster never changes automatically.
  ["auto with data", { holdsCluster: true }, "raft", "/d belongs to a Raft cluster"],
  [
    "auto with data in a pod",
    { holdsCluster: true, ...pod },
    "raft",
    "/d belongs to a Raft cluster",
  ],
  [
    "auto with data and a server",
    { holdsCluster: true, ...server },
    "raft",
    "/d belongs to a Raft cluster",
  ],
  ["auto with peers", { peersCount: 3 }, "raft", "peers contains members of a Raft cluster"],
  [
    "auto with peers in a pod",
    { peersCount: 3, ...pod },
    "raft",
    "peers contains members of a Raft cluster",
  ],
  ["auto with join in a pod", { join: true, ...pod }, "raft", "this member joins a Raft cluster"],
  // A new member follows its surroundings.
  ["auto on a bare machine", {}, "raft", "this is not a pod, and no Kubernetes API is configured"],
  ["auto in a pod", pod, "kubernetes", "this is a pod"],
  ["auto with a server", server, "kubernetes", "kubernetes_server is set"],
  // Something missing in Kubernetes never causes a fallback to Raft.
  [
    "auto with half a server",
    { kubernetesKeys: ["kubernetes_namespace"] },
    "refused",
    `the mode is kubernetes, because kubernetes_namespace is set, but ${nameServer}${elseRaft}`,
  ],
  [
    "auto in a pod without a token",
    { ...pod, missingFile: "/s/token" },
    "refused",
    `/s/token is missing, which is needed for the Kubernetes API: give the pod a serviceAccountName, and automountServiceAccountToken: true${elseRaft}`,
  ],
  [
    "auto with a mistyped file",
    { ...server, missingFile: "/ca" },
    "refused",
    `/ca is missing, which is needed for the Kubernetes API: correct kubernetes_ca_file or kubernetes_token_file${elseRaft}`,
  ],
  ["auto in a pod without CRDs", { ...pod, logProblem: install }, "refused", install + elseRaft],
];

describe("the choice of the control plane mode", () => {
  it.each(rows)("%s", (_name, facts, mode, why) => {
    const choice = chooseMode({ ...bare, ...facts });
    expect(choice).toEqual({ mode, why });
    expect(choice.why).not.toContain("\n");
  });

  it("warns, but continues, if other users can read the Kubernetes token", () => {
    const exposure = "other users can read this token";
    const choice = chooseMode({ ...bare, ...kubernetes, ...server, exposure });
    const warning = `kubernetes_token_file: ${exposure}`;
    expect(choice).toMatchObject({ mode: "kubernetes", warning });
  });

  it("never falls back to Raft for a new member in a pod if Kubernetes is unusable", () => {
    for (const asked of ["auto", "kubernetes"] as const) {
      for (const logProblem of [undefined, install]) {
        for (const missingFile of [undefined, "/s/token"]) {
          const { mode } = chooseMode({ ...bare, ...pod, asked, logProblem, missingFile });
          const isUsable = logProblem === undefined && missingFile === undefined;
          expect(mode).toBe(isUsable ? "kubernetes" : "refused");
        }
      }
    }
  });
});
