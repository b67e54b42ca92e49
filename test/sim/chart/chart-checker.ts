/** Checks that the Job and Helm never remove a workload, a pod or a volume that the cluster needs. */
import type { MemberView } from "../../../src/cluster/member.js";
import { claimOf } from "../../../src/kubernetes/hooks/master-facts.js";
import { type Home, homeOf } from "../../../src/state/model.js";
import type { Site } from "../site/site.js";
import { changeKey, type Values } from "./revisions.js";
import { type Master, podNameOf, type Workloads } from "./workloads.js";

interface Leadership {
  readonly side: Home;
  readonly version: number;
  readonly logIndex: number;
  /** Empty in Kubernetes mode. */
  readonly members: readonly MemberView[];
}

export class ChartChecker {
  /** Pods that Helm has added with `join`, and that no Job has touched. Nothing adds them. */
  readonly leftToOperator: Set<Master> = new Set<Master>();
  readonly #site: Site;
  readonly #workloads: Workloads;
  #newest: Leadership | undefined;

  constructor(site: Site, workloads: Workloads) {
    this.#site = site;
    this.#workloads = workloads;
  }

  /** The newest state that a leader had while its side was open. */
  get newest(): Leadership | undefined {
    for (const master of this.#site.reachable()) {
      const { controlPlane, admin } = master.member ?? {};
      const { state, leader } = controlPlane?.local() ?? {};
      if (state === undefined || leader?.isSelf !== true || homeOf(state) !== master.side) continue;
      const { side } = master;
      const { version } = state;
      const logIndex = this.#site.machines[master.place]?.member?.status()?.appliedLogIndex ?? 0;
      const old = this.#newest ?? { version: -1, logIndex };
      if ((version - old.version || logIndex - old.logIndex) < 0) continue;
      const members = side === "raft" ? (admin?.known()?.members ?? []) : [];
      this.#newest = { side, version, logIndex, members };
    }
    return this.#newest;
  }

  /** @param actor The program that has last changed an object. */
  check(actor: string): void {
    const { findings, clusterUuid } = this.#site;
    const { objects, claims, machines, pods } = this.#workloads;
    const { side, members = [] } = this.newest ?? {};
    if (side === undefined) return;
    const count = objects.get(side === "raft" ? "StatefulSet" : "Deployment")?.spec?.replicas ?? 0;
    findings.expect(count > 0, "needed pods", () => `${actor} removes the serving side (${side})`);
    for (const machine of machines) {
      const pod = podNameOf(machine);
      const isMember = members.some(({ nodeId }) => nodeId === pod);
      const { isDeleted = false, isForeign = false } = claims.get(machine) ?? {};
      if (isMember || isDeleted) this.leftToOperator.delete(machine);
      findings.expect(!isMember || machine.place < count, "needed pods", () => {
        return `after ${actor}, the member ${pod} has no pod`;
      });
      findings.expect(!isDeleted || !(isMember || isForeign), "needed volumes", () => {
        return `the deleted volume of ${pod} belongs to ${isMember ? "a member" : "another cluster"}`;
      });
    }
    for (const master of pods.keys()) {
      const uuid = master.member?.controlPlane.local().state.clusterUuid ?? "";
      findings.expect(
        [clusterUuid, ""].includes(uuid) || this.#isForeign(master),
        "one cluster",
        () => {
          return `${podNameOf(master)} has founded or joined the other cluster ${uuid}`;
        },
      );
    }
  }

  /** True if the simulation knows the reason that the message of a failed Job names. */
  isJustified(message: string, values: Values): boolean {
    const { machines, pods } = this.#workloads;
    const { newest, leftToOperator } = this;
    const isUnknown = (one: Master): boolean => this.#isForeign(one) || leftToOperator.has(one);
    const unknown = machines.filter(isUnknown).map(podNameOf);
    const [, claims] = /kubectl delete pvc (.*)/.exec(message) ?? [];
    if (claims !== undefined)
      return claims.split(" ").every((one) => unknown.map(claimOf).includes(one));
    const [, pod] = /: (\S+) is no member/.exec(message) ?? [];
    if (pod !== undefined) return values.join && unknown.includes(pod);
    if (message.includes("different clusters"))
      return [...pods.keys()].some((one) => this.#isForeign(one));
    if (message.includes("starts no move"))
      return values.mode === "auto" && newest?.side === "raft";
    const versions = this.#site.reachable().map(({ member }) => member?.upgrade.upgrade());
    return (
      message.includes("finish the upgrade") && versions.some((one) => one?.featureVersion === 10)
    );
  }

  /** Lists the differences between the installation and this revision. */
  differencesFrom({ mode, raftCount, template }: Values): string[] {
    const { objects, pods, machines } = this.#workloads;
    const isRaft = mode === "raft";
    const wanted = isRaft ? machines.slice(0, raftCount) : this.#site.pods;
    const isExcused = (one: Master): boolean =>
      this.leftToOperator.has(one) || this.#isForeign(one);
    const running = [...pods].filter(
      ([one, { owner }]) => one.isUp && owner.spec?.template === template,
    );
    const parts = {
      side: [[this.newest?.side], [isRaft ? "raft" : "kubernetes"]],
      objects: [
        [...objects.keys()].filter((kind) => kind !== "Role"),
        isRaft ? ["StatefulSet", "ConfigMap", "Service"] : ["Deployment"],
      ],
      marks: [[objects.get("StatefulSet")?.metadata.annotations?.[changeKey]], [undefined]],
      pods: [[...pods.keys()].map(podNameOf), wanted.map(podNameOf)],
      "updated pods": [running.map(([one]) => podNameOf(one)), wanted.map(podNameOf)],
      members: [
        this.newest?.members.map(({ nodeId, suffrage }) => `${nodeId} ${suffrage}`) ?? [],
        isRaft
          ? wanted.filter((one) => !isExcused(one)).map((one) => `${podNameOf(one)} voter`)
          : [],
      ],
    };
    return Object.entries(parts).flatMap(([what, lists]) => {
      const [found, expected] = lists.map((list) => list.map(String).sort().join());
      return found === expected ? [] : `${what} are [${String(found)}], not [${String(expected)}]`;
    });
  }

  #isForeign(master: Master): boolean {
    return [...this.#workloads.claims].some(([one, { isForeign }]) => one === master && isForeign);
  }
}
