/** Checks that the Job and Helm never remove a workload, a pod or a volume that the cluster needs. */
import type { MemberView } from "../../../src/master/cluster/member.js";
import { claimOf } from "../../../src/tools/hooks/master-facts.js";
import { type Backend, backendOf } from "../../../src/common/model/model.js";
import { featureVersions } from "../../../src/master/state/versions.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import { changeKey, type Values } from "./revisions.js";
import { type Master, podNameOf, type Workloads } from "./workloads.js";

interface Leadership {
  readonly side: Backend;
  readonly version: number;
  readonly logIndex: number;
  /** Empty in Kubernetes mode. */
  readonly members: readonly MemberView[];
}

export interface RejectionFacts {
  /** Names of the claims that belong to another cluster, or that are left to the operator. */
  readonly unknownClaims: readonly string[];
  readonly side: Backend | undefined;
  readonly featureVersion: number;
}

/** True if these facts contain the reason that the message of a failed Job names. */
export function isJustified(
  message: string,
  { mode, join }: Pick<Values, "mode" | "join">,
  { unknownClaims, side, featureVersion }: RejectionFacts,
): boolean {
  const [, claims] = /kubectl delete pvc (.*)/.exec(message) ?? [];
  if (claims !== undefined) return claims.split(" ").every((one) => unknownClaims.includes(one));
  const [, pod] = /: (\S+) is no member/.exec(message) ?? [];
  if (pod !== undefined) return join && unknownClaims.includes(claimOf(pod));
  if (message.includes("starts no move")) return mode === "auto" && side === "raft";
  return message.includes("finish the upgrade") && featureVersion < featureVersions.moveRecord;
}

export class ChartChecker {
  /** Pods that Helm has started with `join`, and that are no members. The operator adds none. */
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
      const found = this.#leadershipAt(master);
      if (found === undefined) continue;
      const old = this.#newest ?? found;
      if ((found.version - old.version || found.logIndex - old.logIndex) >= 0) this.#newest = found;
    }
    return this.#newest;
  }

  /** @param actor The program that has last changed an object. */
  check(actor: string): void {
    const { findings } = this.#site;
    const { objects, machines } = this.#workloads;
    const { newest } = this;
    if (newest === undefined) return;
    const { side, members } = newest;
    const count = objects.get(side === "raft" ? "StatefulSet" : "Deployment")?.spec?.replicas ?? 0;
    findings.expect(count > 0, "needed pods", () => `${actor} removes the serving side (${side})`);
    for (const machine of machines) {
      const pod = podNameOf(machine);
      const isMember = members.some(({ nodeId }) => nodeId === pod);
      findings.expect(!isMember || machine.place < count, "needed pods", () => {
        return `after ${actor}, the member ${pod} has no pod`;
      });
      this.#checkVolume(machine, isMember);
    }
    this.#checkClusters();
  }

  /** Returns a copy of the current facts that can justify a rejection. */
  rejectionFacts(): RejectionFacts {
    const unknownClaims = [...this.#workloads.claims]
      .filter(([machine, { isForeign }]) => isForeign || this.leftToOperator.has(machine))
      .map(([machine]) => claimOf(podNameOf(machine)));
    return { unknownClaims, side: this.newest?.side, featureVersion: this.featureVersion };
  }

  /** The highest feature version that a running master has applied, or 0. */
  get featureVersion(): number {
    const versions = this.#site.reachable().map(({ member }) => member?.upgrade.upgrade());
    return Math.max(0, ...versions.map((one) => one?.featureVersion ?? 0));
  }

  /** Lists the differences between the installation and this revision. */
  differencesFrom({ mode, raftCount, template, join }: Values): string[] {
    const { objects, pods, machines } = this.#workloads;
    const isRaft = mode === "raft";
    const wanted = isRaft ? machines.slice(0, raftCount) : this.#site.pods;
    const isExcused = (one: Master): boolean => this.leftToOperator.has(one);
    // Without `join`, a master that the operator has never added exits, and says what to do.
    const mustRun = (one: Master): boolean => join || !isExcused(one);
    const running = [...pods].filter(
      ([one, { owner }]) => mustRun(one) && one.isUp && owner.spec?.template === template,
    );
    const parts = {
      side: [[this.newest?.side], [isRaft ? "raft" : "kubernetes"]],
      objects: [
        [...objects.keys()].filter((kind) => kind !== "Role"),
        isRaft ? ["StatefulSet", "ConfigMap", "Service"] : ["Deployment"],
      ],
      marks: [[objects.get("StatefulSet")?.metadata.annotations?.[changeKey]], [undefined]],
      pods: [[...pods.keys()].map(podNameOf), wanted.map(podNameOf)],
      "updated pods": [
        running.map(([one]) => podNameOf(one)),
        wanted.filter(mustRun).map(podNameOf),
      ],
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

  /** A pod also knows of a leader that has crashed before any check. */
  #leadershipAt({ member, side, place }: SiteMaster): Leadership | undefined {
    if (member === undefined) return undefined;
    const { state, leader } = member.controlPlane.local();
    const { version } = state;
    if (backendOf(state) !== side || leader.nodeId === "") return undefined;
    if (side === "kubernetes") return { side, version, logIndex: 0, members: [] };
    const logIndex = this.#site.machines[place]?.status()?.appliedLogIndex ?? 0;
    const members = leader.isSelf ? member.admin.known()?.members : undefined;
    return members && { side, version, logIndex, members };
  }

  #checkVolume(machine: RaftMachine, isMember: boolean): void {
    const { isDeleted = false, isForeign = false } = this.#workloads.claims.get(machine) ?? {};
    if (isMember || isDeleted) this.leftToOperator.delete(machine);
    this.#site.findings.expect(!isDeleted || !(isMember || isForeign), "needed volumes", () => {
      const owner = isMember ? "a member" : "another cluster";
      return `the deleted volume of ${podNameOf(machine)} belongs to ${owner}`;
    });
  }

  #checkClusters(): void {
    const { findings, clusterUuid } = this.#site;
    for (const master of this.#workloads.pods.keys()) {
      const uuid = master.member?.controlPlane.local().state.clusterUuid ?? "";
      findings.expect(uuid === "" || uuid === clusterUuid, "one cluster", () => {
        return `${podNameOf(master)} runs the other cluster ${uuid}`;
      });
    }
  }
}
