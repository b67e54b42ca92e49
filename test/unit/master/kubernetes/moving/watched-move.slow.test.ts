/** A client that watches during a move, and resumes on the destination, misses no change. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { withoutSourceVersions } from "../../../../../src/master/api/grpc/move-filter.js";
import type { ControlPlane } from "../../../../../src/master/cluster/control-plane.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import {
  moveWithoutKubernetesLeader,
  leaderMoveCommands,
  noDeadline,
} from "../../../../support/kubernetes/moving/move-steps.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";
import { indexCreate } from "../../../../support/state/commands.js";

type Watched = Pick<ControlPlane, "watch" | "leader" | "local">;

let homes: TwoBackends;

beforeEach(async () => {
  homes = await TwoBackends.start();
  await homes.pass(500);
});

afterEach(async () => {
  await homes.close();
});

class WatchClient {
  readonly versions: number[] = [];
  readonly indices: string[] = [];

  constructor(first: Watched) {
    this.versions.push(first.local().state.version);
    this.resumeOn(first);
  }

  resumeOn(plane: Watched): void {
    const filter = { isMoved: () => plane.leader().movedTo !== undefined };
    const sink = withoutSourceVersions(
      {
        onDelta: ({ after, changes }) => {
          this.versions.push(after.version);
          for (const change of changes) if (change.kind === "index") this.indices.push(change.name);
        },
        onSnapshot: (state) => {
          this.versions.push(state.version);
          this.indices.push(...state.indices.sortedKeys());
        },
        onEnd: () => undefined,
      },
      filter,
    );
    plane.watch(this.versions.at(-1), sink);
  }
}

describe("a watch of the cluster state", () => {
  it("misses no change when the state moves from Raft to Kubernetes", async () => {
    const { raft, kubernetes } = homes;
    const client = new WatchClient(raft.plane(0));
    await homes.moveToKubernetes();
    await homes.pass(2000);
    await homes.commit(kubernetes.plane(0), indexCreate("first"));
    client.resumeOn(kubernetes.plane(0));
    expect(raft.plane(0).local().state.backendMove?.phase).toBe("finished");
    expect(client.indices).toContain("first");
  });

  it("misses no change when the state moves from Kubernetes to Raft", async () => {
    const { raft, kubernetes } = homes;
    const identity = { clusterUuid: "own", clusterName: "c", featureVersion: featureVersionMax };
    await homes.commit(kubernetes.plane(await kubernetes.leader()), {
      kind: "cluster.init",
      ...identity,
    });
    const client = new WatchClient(kubernetes.plane(0));
    await homes.startTakeover(4);
    await raft.settle(kubernetes.member(0).move.move("raft", noDeadline));
    await homes.commit(raft.plane(await raft.leader([4])), indexCreate("first"));
    await homes.pass(2000);
    client.resumeOn(raft.plane(4));
    expect(kubernetes.plane(0).local().state.backendMove?.phase).toBe("finished");
    expect(client.indices).toContain("first");
  });

  it("is rejected by the Raft masters after the state has moved to Kubernetes", async () => {
    await homes.moveToKubernetes();
    await homes.pass(2000);
    const plane = homes.raft.plane(0);
    const calls: string[] = [];
    const note = (call: string) => (): void => void calls.push(call);
    const sink = { onDelta: note("delta"), onSnapshot: note("snapshot"), onEnd: note("end") };
    const isMoved = (): boolean => plane.leader().movedTo !== undefined;
    plane.watch(0, withoutSourceVersions(sink, { isMoved, rejectNew: note("rejected") }));
    expect(calls).toEqual(["rejected"]);
  });

  it("misses no state version when a move from Raft to Kubernetes is cancelled", async () => {
    const { raft } = homes;
    const client = new WatchClient(raft.plane(0));
    await moveWithoutKubernetesLeader(homes);
    await raft.settle((await leaderMoveCommands(homes)).cancel(noDeadline));
    await homes.commit(raft.plane(0), indexCreate("first"));
    const [from = 0] = client.versions;
    const count = raft.plane(0).local().state.version - from + 1;
    expect(client.versions).toEqual(Array.from({ length: count }, (_, at) => from + at));
  });
});
