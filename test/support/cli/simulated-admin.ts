/** Runs quidditch-admin in virtual time, against the real API handlers of a simulated leader. */
import { Metadata, type ServiceError, status } from "@grpc/grpc-js";

import type { ServerDeps } from "../../../src/master/api/deps.js";
import type { Clock } from "../../../src/common/base/clock.js";
import { exitCode, FatalError } from "../../../src/common/base/errors.js";
import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { changeFailure } from "../../../src/cli/connection/call-failures.js";
import type { CommandContext } from "../../../src/cli/context.js";
import type { MasterClient } from "../../../src/cli/connection/master-client.js";
import type { Controller } from "../../../src/master/leader/controller.js";
import { CallError } from "../../../src/node/library/call-error.js";
import { pause } from "../../../src/common/host/pause.js";
import { createDirectService, type DirectCall } from "../api/direct-service.js";
import { unreadMetrics } from "../api/unread-metrics.js";
import { silentLogger } from "../cluster/silent-logger.js";
import type { FakeControlPlane } from "../fake-control-plane.js";
import { RecordedTerminal } from "./recorded-terminal.js";

export interface SimulatedLeader {
  readonly clock: Clock;
  /** Holds the cluster state, in place of Raft. */
  readonly plane: FakeControlPlane;
  /** The real controller of data nodes and shards. */
  readonly controller: Controller;
  readonly findings?: ServerDeps["findings"];
}

interface ClientHooks {
  readonly beforeCall?: (method: string) => Promise<void> | void;
  /** Once this returns true, all calls hang, as if the CLI process had been killed. */
  readonly isKilled?: () => boolean;
}

/** Runs a command line such as `node list`. `output` is stdout, followed by stderr. */
export async function runSimulatedAdmin(
  leader: SimulatedLeader,
  line: string,
): Promise<{ readonly exit: number; readonly output: string }> {
  const invocation = parseAdminArguments(line.split(" "));
  if (invocation.kind !== "command" || !invocation.isOnline) {
    throw new Error(`${line} is not a command for a running cluster`);
  }
  const terminal = new RecordedTerminal();
  const context = { clock: leader.clock, terminal, json: false, userName: "eve" };
  const partialContext = { ...context, client: clientOf(leader) } as Partial<CommandContext>;
  const exit = await terminal.exitOf(invocation.run(partialContext as CommandContext));
  return { exit, output: [...terminal.stdout, ...terminal.stderr].join("\n") };
}

/** Returns a client for the CLI that calls only this leader. Streams are not supported. */
export function clientOf(
  leader: SimulatedLeader,
  { beforeCall, isKilled }: ClientHooks = {},
): MasterClient {
  const { clock, plane } = leader;
  const callHandler = serviceOf(leader);
  const simulateNetworkHop = async (): Promise<void> => {
    await pause(clock, 2); // Latency in ms.
    if (isKilled?.() === true) await new Promise(() => undefined); // Hangs forever.
    if (!plane.leader().isSelf) throw new FatalError(exitCode.temporary, "no leader was reached");
  };
  const call = async (method: string, request: object): Promise<object> => {
    await beforeCall?.(method);
    await simulateNetworkHop();
    const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
    const response = await callHandler(method, request, caller).catch((thrown: unknown) => {
      const { code, message, metadata = new Metadata() } = thrown as Partial<ServiceError>;
      const error = { code, details: message, metadata } as ServiceError;
      // Converts the gRPC error as the real client does after a failed change.
      throw changeFailure(error, { endpoint: "m1", budgetMs: 0, checkCommand: "" });
    });
    await simulateNetworkHop();
    return response;
  };
  const doNothing = (): void => undefined;
  return {
    read: call,
    change: call,
    changeNow: call,
    // Stubs for the methods that reach other masters.
    rotate: doNothing,
    learn: doNothing,
    discover: () => Promise.resolve([]),
    readFromEach: () => Promise.resolve([]),
  } as Partial<MasterClient> as MasterClient;
}

/** Returns a function that calls the leader's real gRPC handlers, without a network. */
export function serviceOf(
  { clock, plane, controller, findings }: SimulatedLeader,
  overrides: Pick<ServerDeps, "capacities"> = {},
): DirectCall {
  let idsCount = 0;
  return createDirectService({
    ...overrides,
    ...(findings && { findings }),
    controlPlane: plane,
    nodeReports: controller,
    leaderQueries: controller.leader(),
    clock,
    log: silentLogger,
    metrics: unreadMetrics,
    newId: () => {
      idsCount += 1;
      return `admin${String(plane.appliedCommands.length)}-${String(idsCount)}`;
    },
    memberStatus: () => {
      throw new Error("the simulated masters have no member status");
    },
    advertiseHost: "10.0.0.1",
    forwardToLeader: () => Promise.reject(new CallError(status.UNAVAILABLE, "there is no leader")),
  });
}
