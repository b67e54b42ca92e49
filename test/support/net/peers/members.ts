/**
 * Peer transports with real connections on loopback, but without a control plane. Their clocks
 * advance only when a test moves them.
 */
import { assertDefined } from "../../../../src/base/assert.js";
import type { LogFields, Logger } from "../../../../src/base/log.js";
import type { Message } from "../../../../src/raft/types.js";
import { GrpcTransport } from "../../../../src/net/peers/transport.js";
import { confirmationDelayMs } from "../../../../src/net/peers/limits.js";
import type { ClusterPeers, PeerHandlers } from "../../../../src/net/peers/types.js";
import type { ConnectionSecurity } from "../../../../src/net/protocol/security.js";
import { silentLogger } from "../../cluster/silent-logger.js";
import { mustMakeLine } from "../../log-lines.js";
import { eventually, freePorts } from "../../processes.js";
import { VirtualClock } from "../../virtual-clock.js";

/** A member, with records of the events that it received. */
export interface Peer {
  readonly transport: GrpcTransport;
  readonly clock: VirtualClock;
  readonly received: Message[];
  readonly lost: number[];
  /** "member code" of each reported rejection. */
  readonly refused: string[];
  /** "member hash" of each report. */
  readonly reports: string[];
  /** Events of its log lines. */
  readonly logged: string[];
}

export interface PeerOptions {
  /** All other members reject the value 13. */
  readonly bootCount?: number;
  /** If false, the member neither opens nor accepts direct (`plain`) connections. */
  readonly direct?: boolean;
  /** Advertised address. Default: the listening address. */
  readonly peerAddress?: string;
  /** All other members reject the value 13 as too old. */
  readonly featureVersion?: number;
  /** Replace the default handlers. */
  readonly handlers?: Partial<PeerHandlers>;
  /** Absent = plain text. */
  readonly security?: ConnectionSecurity | undefined;
}

export const chunk: Uint8Array = new Uint8Array(200_000);
/** Enough chunks that the receiver applies backpressure more than ten times. */
export const chunksCount = 250;

// oxlint-disable-next-line typescript/require-await -- the port asks for an async source
async function* snapshotBytes(): AsyncGenerator<Uint8Array> {
  for (let n = 0; n < chunksCount; n += 1) yield chunk;
}

let open: GrpcTransport[] = [];

/** Ends all members that a test started. */
export async function closeAll(): Promise<void> {
  const all = open;
  open = [];
  for (const transport of all) await transport.close();
}

/** Starts a member that is not in a cluster yet. */
export async function listen(
  memberId: number,
  address: string,
  given: PeerOptions = {},
): Promise<Peer> {
  const { bootCount = 1, direct = true, featureVersion = 2, security } = given;
  const { peerAddress = address } = given;
  const told: Told = { received: [], lost: [], refused: [], reports: [], logged: [] };
  const clock = new VirtualClock();
  const options = {
    memberId,
    nodeId: `m${String(memberId)}`,
    grpcAddress: `g${String(memberId)}`,
    nonce: 5,
    listenAddress: address,
    peerAddress,
    boot: { count: bootCount, nonces: [3] },
    direct,
    featureVersion,
  };
  const handlers = { ...handlersOf(memberId, told), ...given.handlers };
  const transport = new GrpcTransport(options, {
    handlers,
    clock,
    log: recorder(told.logged),
    security,
  });
  await transport.listen();
  open.push(transport);
  return { transport, clock, ...told };
}

type Told = Pick<Peer, "received" | "lost" | "refused" | "reports" | "logged">;

function handlersOf(memberId: number, { received, lost, refused, reports }: Told): PeerHandlers {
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
    admit: ({ boot, featureVersion }) =>
      boot.count === 13 ? "bootRegress" : featureVersion === 13 ? "outdated" : undefined,
    onRefused: (member, code) => refused.push(`${String(member)} ${code}`),
    onReport: (member, report) => reports.push(`${String(member)} ${report.stateHash}`),
    onAdminister: ({ request }) =>
      Promise.resolve({ accepted: false, code: "not_leader", message: request.kind }),
  };
}

function recorder(logged: string[]): Logger {
  const record = (fields: LogFields, text: string): void => {
    mustMakeLine(fields, text);
    logged.push(fields.event);
  };
  const log: Logger = {
    ...silentLogger,
    debug: record,
    info: record,
    warn: record,
    error: record,
    child: (): Logger => log,
  };
  return log;
}

/** A cluster whose members 1 to `count` have free ports. */
export async function formationOf(count: number): Promise<ClusterPeers> {
  const ports = await freePorts(count);
  const members = ports.map((port, at) => ({
    memberId: at + 1,
    nodeId: `m${String(at + 1)}`,
    address: `127.0.0.1:${String(port)}`,
  }));
  return { clusterUuid: "c", members, removed: [] };
}

/** Address of the member at a place of the cluster, the first at 0. */
export function addressOf(formation: ClusterPeers, at: number): string {
  return assertDefined(formation.members[at], "a member").address;
}

/** Two members that are connected to each other. */
export async function pair(
  options: PeerOptions = {},
  optionsOfTwo: PeerOptions = options,
): Promise<{ one: Peer; two: Peer; formation: ClusterPeers }> {
  const formation = await formationOf(2);
  const one = await listen(1, addressOf(formation, 0), options);
  const two = await listen(2, addressOf(formation, 1), optionsOfTwo);
  one.transport.join(formation);
  two.transport.join(formation);
  const isPlain = options.direct !== false && optionsOfTwo.direct !== false;
  await connected(one, isPlain);
  await connected(two, isPlain);
  return { one, two, formation };
}

/** Resolves when `peer` is connected to one other member, on a plain connection or without one. */
export function connected(peer: Peer, isPlain = true): Promise<true> {
  return eventually("connected", () => {
    const { connectedPeers, directPeers } = peer.transport.stats();
    return connectedPeers === 1 && directPeers === (isPlain ? 1 : 0) ? true : undefined;
  });
}

/** Awaits a call that `by` may confirm after a short delay, in a batch. */
export async function confirmed<T>(call: Promise<T>, by: Peer): Promise<T> {
  let isOver = false;
  const over = call.finally(() => {
    isOver = true;
  });
  await eventually("an answer", () => {
    by.clock.advanceSync(confirmationDelayMs);
    return isOver ? true : undefined;
  });
  return over;
}
