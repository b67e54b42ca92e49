/**
 * Raft members that consist only of their real transport, connected on loopback. Fake handlers
 * record events and return fixed responses. Each member has a virtual clock, which tests advance.
 */
import { assertDefined } from "../../../../src/common/base/assert.js";
import type { Logger } from "../../../../src/common/base/log.js";
import type { Message } from "../../../../src/master/raft/types.js";
import { GrpcTransport } from "../../../../src/master/peers/transport.js";
import { confirmationDelayMs } from "../../../../src/master/peers/limits.js";
import type { ClusterPeers, PeerHandlers } from "../../../../src/master/peers/types.js";
import type { ConnectionSecurity } from "../../../../src/common/net/protocol/security.js";
import { recordingLogger } from "../../log-lines.js";
import { eventually, freePorts } from "../../processes.js";
import { settledProbe, VirtualClock } from "../../virtual-clock.js";

/** A member (also called a peer), with records of the events that it received. */
export interface Peer {
  readonly transport: GrpcTransport;
  readonly clock: VirtualClock;
  readonly received: Message[];
  /** IDs of the members whose connection was lost. */
  readonly lost: number[];
  /** Connections that other members refused, each as the text `<their ID> <refusal code>`. */
  readonly refused: string[];
  /** Periodic state reports from other members, each as the text `<their ID> <state hash>`. */
  readonly reports: string[];
  /** Event names of the member's log lines, including debug lines. */
  readonly logged: string[];
}

export interface PeerOptions {
  /** Number of starts of the member. The fake `admit` refuses 13 as a rolled-back disk. */
  readonly bootCount?: number;
  /** If false, the member uses only gRPC. By default, it also uses the binary "direct" protocol. */
  readonly direct?: boolean;
  /** Advertised address. Default: the listening address. */
  readonly peerAddress?: string;
  /** Newest supported feature version. The fake `admit` refuses 13 as too old. */
  readonly featureVersion?: number;
  readonly handlers?: Partial<PeerHandlers>;
  /** Default: plain text. */
  readonly security?: ConnectionSecurity | undefined;
}

/** The snapshot that every member serves consists of repetitions of this chunk. */
export const snapshotChunk: Uint8Array = new Uint8Array(200_000);
/** Enough chunks that the receiver applies backpressure more than ten times. */
export const snapshotChunksCount = 250;

// oxlint-disable-next-line typescript/require-await -- the interface requires an async source
async function* snapshotBytes(): AsyncGenerator<Uint8Array> {
  for (let n = 0; n < snapshotChunksCount; n += 1) yield snapshotChunk;
}

const openTransports: GrpcTransport[] = [];

export async function closeMembers(): Promise<void> {
  for (const transport of openTransports.splice(0)) await transport.close();
}

/** Starts a member that is not in a cluster yet. */
export async function startMember(
  memberId: number,
  address: string,
  options: PeerOptions = {},
): Promise<Peer> {
  const { bootCount = 1, direct = true, featureVersion = 2, security } = options;
  const events: RecordedEvents = { received: [], lost: [], refused: [], reports: [], logged: [] };
  const clock = new VirtualClock();
  const transportOptions = {
    memberId,
    nodeId: `m${String(memberId)}`,
    grpcAddress: `g${String(memberId)}`, // Never connected to.
    nonce: 5, // The nonces are arbitrary.
    listenAddress: address,
    peerAddress: options.peerAddress ?? address,
    boot: { count: bootCount, nonces: [3] },
    direct,
    featureVersion,
  };
  const handlers = { ...fakeHandlers(memberId, events), ...options.handlers };
  const recorder = recordingLogger((fields) => events.logged.push(fields.event));
  const log: Logger = { ...recorder, debug: recorder.info.bind(recorder), child: () => log };
  const transport = new GrpcTransport(transportOptions, { handlers, clock, log, security });
  await transport.listen();
  openTransports.push(transport);
  return { transport, clock, ...events };
}

type RecordedEvents = Pick<Peer, "received" | "lost" | "refused" | "reports" | "logged">;

/** Accepts forwarded proposals only for leader epoch 7. The only snapshot is at log index 9. */
function fakeHandlers(
  memberId: number,
  { received, lost, refused, reports }: RecordedEvents,
): PeerHandlers {
  return {
    onMessages: (messages) => received.push(...messages),
    onForward: (request) =>
      Promise.resolve(
        request.epoch === 7
          ? { accepted: true }
          : { accepted: false, code: "not_leader", message: "another epoch" },
      ),
    describe: () => ({
      nonce: 5,
      memberId,
      nodeId: "m",
      peers: ["x"],
      bootstrapRecord: undefined,
      joining: false,
      replaces: undefined,
      members: [],
      removed: [],
      leaderEpoch: 0,
      wantedClusterUuid: undefined,
      leavesIfInvited: false,
    }),
    onInvited: () => undefined,
    onProbedBy: () => undefined,
    describeData: () => ({}),
    meet: () => undefined,
    onRemovedWithoutLineage: () => undefined,
    onNewerIncarnation: () => undefined,
    openSnapshot: (id) => (id.logIndex === 9 ? snapshotBytes() : undefined),
    onUnreachable: () => undefined,
    onPeerLost: (member) => lost.push(member),
    admit: ({ boot, featureVersion }) => {
      if (boot.count === 13) return "bootRegress";
      return featureVersion === 13 ? "outdated" : undefined;
    },
    onRefused: (member, code) => refused.push(`${String(member)} ${code}`),
    onReport: (member, report) => reports.push(`${String(member)} ${report.stateHash}`),
    onAdminister: ({ request }) =>
      Promise.resolve({ accepted: false, code: "not_leader", message: request.kind }),
  };
}

/** Describes a cluster whose members 1 to `count` have free ports. Starts no member. */
export async function clusterPeersOf(count: number): Promise<ClusterPeers> {
  const ports = await freePorts(count);
  const members = ports.map((port, index) => ({
    memberId: index + 1,
    nodeId: `m${String(index + 1)}`,
    address: `127.0.0.1:${String(port)}`,
  }));
  return { clusterUuid: "c", members, removed: [] };
}

/** Returns the address of `members[index]`, whose member ID is `index + 1`. */
export function addressOf(clusterPeers: ClusterPeers, index: number): string {
  return assertDefined(clusterPeers.members[index], "a member").address;
}

/** Starts the members 1 and 2, and waits until they are connected to each other. */
export async function connectedPair(
  options: PeerOptions = {},
  optionsOfTwo: PeerOptions = options,
): Promise<{ one: Peer; two: Peer; clusterPeers: ClusterPeers }> {
  const clusterPeers = await clusterPeersOf(2);
  const one = await startMember(1, addressOf(clusterPeers, 0), options);
  const two = await startMember(2, addressOf(clusterPeers, 1), optionsOfTwo);
  one.transport.join(clusterPeers);
  two.transport.join(clusterPeers);
  const isDirect = options.direct !== false && optionsOfTwo.direct !== false;
  await untilConnected(one, isDirect);
  await untilConnected(two, isDirect);
  return { one, two, clusterPeers };
}

/** Waits until `peer` is connected to one other member, by the direct protocol if `isDirect`. */
export function untilConnected(peer: Peer, isDirect = true): Promise<true> {
  return eventually("connected", () => {
    const { connectedPeers, directPeers } = peer.transport.stats();
    const isConnected = connectedPeers === 1 && directPeers === (isDirect ? 1 : 0);
    return isConnected ? true : undefined;
  });
}

/** Awaits a forwarded proposal. Advances the receiver's clock, as a timer delays its responses. */
export async function awaitConfirmation<T>(call: Promise<T>, receiver: Peer): Promise<T> {
  const isSettled = settledProbe(call);
  await eventually("the call settles", () => {
    receiver.clock.advanceSync(confirmationDelayMs);
    return isSettled() ? true : undefined;
  });
  return call;
}
