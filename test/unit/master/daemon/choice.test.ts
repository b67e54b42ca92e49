/** The full decision table: the known facts, the resulting mode, and the line that explains it. */
import { describe, expect, it } from "vitest";
import { chooseMode, type ModeFacts } from "../../../../src/master/daemon/mode.js";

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
  [
    "Raft is selected if no mode is set",
    { asked: "raft", askedAt: "default" },
    "raft",
    "it is the default",
  ],
  [
    "mode 'raft' selects Raft, even if the master runs in a pod",
    { asked: "raft", ...pod },
    "raft",
    "control_plane_mode is set (m.yml:1)",
  ],
  [
    "mode 'raft' accepts a data directory that already holds Raft data",
    { asked: "raft", holdsCluster: true },
    "raft",
    "control_plane_mode is set (m.yml:1)",
  ],
  [
    "mode 'kubernetes' is accepted if the master runs in a pod",
    { ...kubernetes, ...pod },
    "kubernetes",
    "control_plane_mode is set (m.yml:1)",
  ],
  [
    "mode 'kubernetes' is accepted outside a pod if an API server is configured",
    { ...kubernetes, ...server },
    "kubernetes",
    "control_plane_mode is set (m.yml:1)",
  ],
  [
    "mode 'kubernetes' is accepted even if Raft peers are configured",
    { ...kubernetes, ...pod, peersCount: 3 },
    "kubernetes",
    "control_plane_mode is set (m.yml:1)",
  ],
  [
    "mode 'kubernetes' fails if Raft data exists on disk",
    { ...kubernetes, ...pod, holdsCluster: true },
    "refused",
    moveIt,
  ],
  [
    "mode 'kubernetes' fails outside a pod if kubernetes_server is not set",
    kubernetes,
    "refused",
    `the mode is kubernetes, because control_plane_mode is set (m.yml:1), but ${nameServer}${elseRaft}`,
  ],
  [
    "mode 'kubernetes' fails if the CRDs that store the log are not installed",
    { ...kubernetes, ...pod, logProblem: install },
    "refused",
    install + elseRaft,
  ],
  // The mode of a cluster never changes automatically.
  [
    "mode 'auto' selects Raft if Raft data exists on disk",
    { holdsCluster: true },
    "raft",
    "/d belongs to a Raft cluster",
  ],
  [
    "mode 'auto' selects Raft if Raft data exists on disk, even in a pod",
    { holdsCluster: true, ...pod },
    "raft",
    "/d belongs to a Raft cluster",
  ],
  [
    "mode 'auto' selects Raft if Raft data exists, even if kubernetes_server is set",
    { holdsCluster: true, ...server },
    "raft",
    "/d belongs to a Raft cluster",
  ],
  [
    "mode 'auto' selects Raft if Raft peers are configured",
    { peersCount: 3 },
    "raft",
    "peers contains members of a Raft cluster",
  ],
  [
    "mode 'auto' selects Raft if Raft peers are configured, even in a pod",
    { peersCount: 3, ...pod },
    "raft",
    "peers contains members of a Raft cluster",
  ],
  [
    "mode 'auto' selects Raft if --join is given, even in a pod",
    { join: true, ...pod },
    "raft",
    "this member joins a Raft cluster",
  ],
  // A new member follows its surroundings.
  [
    "mode 'auto' selects Raft if the master runs outside a pod",
    {},
    "raft",
    "this is not a pod, and no Kubernetes API is configured",
  ],
  [
    "mode 'auto' selects Kubernetes if the master runs in a pod",
    pod,
    "kubernetes",
    "this is a pod",
  ],
  [
    "mode 'auto' selects Kubernetes if kubernetes_server is set",
    server,
    "kubernetes",
    "kubernetes_server is set",
  ],
  // Something missing in Kubernetes never causes a fallback to Raft.
  [
    "mode 'auto' fails outside a pod if kubernetes_namespace is set without kubernetes_server",
    { kubernetesKeys: ["kubernetes_namespace"] },
    "refused",
    `the mode is kubernetes, because kubernetes_namespace is set, but ${nameServer}${elseRaft}`,
  ],
  [
    "mode 'auto' fails in a pod without a service account token",
    { ...pod, missingFile: "/s/token" },
    "refused",
    `/s/token is missing, which is needed for the Kubernetes API: give the pod a serviceAccountName, and automountServiceAccountToken: true${elseRaft}`,
  ],
  [
    "mode 'auto' fails if the Kubernetes CA file is missing",
    { ...server, missingFile: "/ca" },
    "refused",
    `/ca is missing, which is needed for the Kubernetes API: correct kubernetes_ca_file or kubernetes_token_file${elseRaft}`,
  ],
  [
    "mode 'auto' fails in a pod if the CRDs that store the log are not installed",
    { ...pod, logProblem: install },
    "refused",
    install + elseRaft,
  ],
];

describe("the choice of storage backend", () => {
  it.each(rows)("%s", (_name, facts, mode, why) => {
    const choice = chooseMode({ ...bare, ...facts });
    expect(choice).toEqual({ mode, why });
    expect(choice.why).not.toContain("\n");
  });

  it("succeeds with a warning if other users can read the Kubernetes token file", () => {
    const exposure = "other users can read this token";
    const choice = chooseMode({ ...bare, ...kubernetes, ...server, exposure });
    const warning = `kubernetes_token_file: ${exposure}`;
    expect(choice).toMatchObject({ mode: "kubernetes", warning });
  });

  it("fails instead of falling back to Raft if Kubernetes is unusable", () => {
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
