/**
 * The three masters as the findings see them. Consensus does not run in this mode, so this file
 * supplies the list of members, and the status of a master that waits with an empty disk.
 */
import type { ServerDeps } from "../../../src/master/api/deps.js";
import type { FindingsMonitor } from "../../../src/master/api/findings/monitor.js";
import { type Heading, headingOf } from "../../../src/common/base/finding.js";
import type { MembersView, MemberView, WaitingMaster } from "../../../src/master/cluster/member.js";
import { FakeControlPlane } from "../../support/fake-control-plane.js";
import { findingsMonitorOf } from "../../support/devnode/simulated-findings.js";
import type { World } from "./world.js";

const emptiedId = "m3";

export class Masters {
  readonly #scene: World;
  #emptiedMonitor: FindingsMonitor | undefined;
  #waiting: WaitingMaster | undefined;

  constructor(scene: World) {
    this.#scene = scene;
  }

  get isOneEmpty(): boolean {
    return this.#waiting !== undefined;
  }

  get admin(): NonNullable<ServerDeps["memberAdmin"]> {
    return {
      known: () => this.#view(),
      members: () => Promise.resolve(this.#view()),
    } as Partial<ServerDeps["memberAdmin"]> as NonNullable<ServerDeps["memberAdmin"]>;
  }

  async emptyOne(lastsMs: number): Promise<void> {
    if (this.isOneEmpty) return;
    this.#scene.note(`${emptiedId} starts with an empty disk`);
    const sinceMs = this.#scene.cluster.clock.wallMs();
    this.#waiting = { nodeId: emptiedId, sinceMs, untilMs: sinceMs + lastsMs };
    await this.#scene.wait(lastsMs);
    this.#waiting = undefined;
  }

  /** The first line of `status` on the emptied master, which has reached the leader. */
  async headingOfEmptied(): Promise<Heading> {
    const status = { waitsBecause: "its disk is empty", reachedLeaderId: "m1" };
    this.#emptiedMonitor ??= findingsMonitorOf(this.#scene.cluster, {
      controlPlane: FakeControlPlane.withInvariantChecks(),
      memberStatus: () => status as ReturnType<ServerDeps["memberStatus"]>,
    });
    const { findings } = await this.#emptiedMonitor.report(true);
    return headingOf(findings);
  }

  #view(): MembersView {
    const members = ["m1", "m2", emptiedId].map((nodeId, at): MemberView => ({
      memberId: at + 1,
      nodeId,
      peerAddress: `${nodeId}:9300`,
      grpcAddress: `${nodeId}:9301`,
      suffrage: "voter",
      isLeader: at === 0,
      promotes: false,
      replaces: 0,
      term: 1,
      lastLogIndex: 1,
      commitLogIndex: 1,
      appliedLogIndex: 1,
      lagEntriesCount: 0,
      lastContactMs: nodeId === this.#waiting?.nodeId ? undefined : 0,
    }));
    const { clusterUuid } = this.#scene.state;
    const waitingMasters = this.#waiting === undefined ? [] : [this.#waiting];
    return { clusterUuid, epoch: 1, members, isJoint: false, removed: [], waitingMasters };
  }
}
