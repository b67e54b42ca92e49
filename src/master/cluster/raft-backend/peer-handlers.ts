/**
 * Connects the transport of a member (raft-member.ts) to the parts that handle its peers' calls.
 */
import { GrpcTransport } from "../../peers/transport.js";
import type {
  BootstrapRecord,
  Introduction,
  PeerHandlers,
  PeerProbeResponse,
  Transport,
} from "../../peers/types.js";
import type { ClusterState } from "../../../common/model/model.js";
import { featureVersionMax } from "../../state/versions.js";
import { currentMembers } from "../machine/member-directory.js";
import type { MemberOptions, OpenDeps } from "./member-options.js";
import { takesEmptyDisks } from "./membership/spare-rules.js";
import type { OpenedDirectory } from "./recovery/data-trust.js";
import type { ExistingCluster } from "./recovery/existing-cluster.js";
import { waitsToBeAdded } from "./recovery/cluster-bootstrap.js";
import type { IncarnationWatch } from "./recovery/incarnation-watch.js";
import type { FounderInvitations } from "./recovery/single-member-cluster.js";
import type { RunningMember } from "./running-member.js";

/** A member as its transport sees it. Each identity of the member has its own transport. */
export interface PeerHost {
  readonly options: MemberOptions;
  readonly opened: OpenedDirectory;
  readonly nonce: number;
  readonly invitations: FounderInvitations;
  readonly existing: ExistingCluster;
  readonly incarnations: IncarnationWatch;
  readonly bootstrapRecord: () => BootstrapRecord | undefined;
  readonly introduction: () => Introduction | undefined;
  readonly running: () => RunningMember | undefined;
  /** Like `running`, but returns undefined once the data is not trusted. */
  readonly trusted: () => RunningMember | undefined;
  readonly mayBeAdded: () => boolean;
  readonly leavesIfInvited: () => boolean;
  readonly onRefused: PeerHandlers["onRefused"];
}

const notLeader = { accepted: false, code: "not_leader", message: "not in a cluster" } as const;

export function featureVersionOf({ featureVersion }: MemberOptions): number {
  return featureVersion ?? featureVersionMax;
}

export function createPeerTransport(host: PeerHost, deps: OpenDeps): Transport {
  const { clock, logger, security, createTransport } = deps;
  const { nodeId, listenAddress, peerAddress, grpcAddress, release, zone } = host.options;
  const { boot, identity } = host.opened;
  const self = { nodeId, listenAddress, peerAddress, grpcAddress, nonce: host.nonce, boot };
  const featureVersion = featureVersionOf(host.options);
  const options = { memberId: identity.memberId, featureVersion, release, zone, ...self };
  const handlers = handlersOf(host, deps);
  return (
    createTransport?.(options, handlers) ??
    new GrpcTransport(options, { handlers, clock, log: logger, security })
  );
}

function handlersOf(host: PeerHost, { clock }: OpenDeps): PeerHandlers {
  const { options, opened, nonce, running, trusted, incarnations } = host;
  const { ledger } = opened;
  return {
    describe: () => describeMember(host),
    describeData: () => ({ lineage: host.introduction(), startPosition: running()?.startPosition }),
    admit: (hello) => {
      const { memberId, boot, startPosition } = hello;
      if (ledger?.admits(memberId, boot, startPosition) === false) return "bootRegress";
      return running()?.upgrades.admits(hello) === false ? "outdated" : undefined;
    },
    meet: (sender) => incarnations.meet(sender),
    onRemovedWithoutLineage: ({ clusterUuid, memberId, nodeId, peerAddress: address }) => {
      // Each incarnation begins with an empty ledger, so a known peer was a member of this one.
      if (ledger?.knows(memberId) !== false) return;
      incarnations.onRemovedStranger({ clusterUuid, memberId, nodeId, address });
    },
    onNewerIncarnation: (master) => {
      incarnations.learn(master);
    },
    onInvited: (founders) => {
      const { nodeId, peerAddress: address, clusterUuid } = options;
      const { memberId } = opened.identity;
      host.invitations.onInvited(founders, { nonce, memberId, nodeId, address, clusterUuid });
    },
    onProbedBy: host.existing.onProbed,
    onRefused: host.onRefused,
    onMessages: (messages) => {
      ledger?.onMessages(messages);
      running()?.replica.onMessages(messages);
    },
    onForward: (request) =>
      Promise.resolve(trusted()?.replica.route.appendForwarded(request) ?? notLeader),
    onReport: (member, report) => {
      ledger?.onReport(member, report);
      running()?.replica.roster.onReport(member, report);
      running()?.selfCheck.onReport(member, report);
    },
    onAdminister: ({ request, budgetMs }) =>
      trusted()?.leaderAdmin.execute(request, clock.monotonicMs() + budgetMs) ??
      Promise.resolve(notLeader),
    openSnapshot: (id) => running()?.persistence.openForPeer(id),
    onUnreachable: (member) => {
      running()?.replica.onUnreachable(member);
    },
    onPeerLost: (member) => {
      running()?.diskWatch.onPeerLost(member);
      running()?.replica.onPeerLost(member);
    },
  };
}

function describeMember(host: PeerHost): PeerProbeResponse {
  const { options, nonce, existing } = host;
  const { identity } = host.opened;
  const bootstrapRecord = host.bootstrapRecord();
  const replica = host.trusted()?.replica;
  const joins = host.mayBeAdded() || waitsToBeAdded(options, identity);
  const leader = replica?.leader();
  return {
    nonce,
    memberId: identity.memberId,
    nodeId: options.nodeId,
    peers: options.peers,
    bootstrapRecord,
    joining: joins && bootstrapRecord === undefined,
    replaces: identity.replaces,
    members: replica === undefined ? [] : currentMembers(replica.directory),
    removed: replica?.directory.removed ?? [],
    leaderEpoch: leader?.isSelf === true ? leader.epoch : 0,
    wantedClusterUuid: options.clusterUuid,
    featureVersion: featureVersionOf(options),
    zone: options.zone,
    takesEmptyDisks:
      replica !== undefined &&
      takesEmptyDisks(knownState(replica.local(true).state, bootstrapRecord)),
    leavesIfInvited: host.leavesIfInvited(),
    lineage: host.introduction(),
    probedBy: bootstrapRecord === undefined ? existing.known?.clusterUuid : undefined,
  };
}

/**
 * After a power failure, a member may not know yet that the first entry of its cluster is
 * committed.
 */
function knownState(
  state: ClusterState,
  bootstrapRecord: BootstrapRecord | undefined,
): ClusterState {
  return state.clusterUuid === ""
    ? { ...state, featureVersion: bootstrapRecord?.featureVersion ?? 1 }
    : state;
}
