/**
 * Registers a data node with the masters. The node repeats its registration until that succeeds,
 * then sends a heartbeat every two seconds. It registers again if a heartbeat fails, or if the
 * masters do not know the node.
 */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import { exitCode, FatalError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import { pause } from "../../../common/host/pause.js";
import type { NodeStats } from "../../../common/generated/quidditch/master/NodeStats.js";
import type { RegisterNodeRequest } from "../../../common/generated/quidditch/master/RegisterNodeRequest.js";
import type { UnregisterNodeRequest } from "../../../common/generated/quidditch/master/UnregisterNodeRequest.js";
import { statusOf, textOf } from "../call-error.js";
import {
  heartbeatDeadlineMs,
  heartbeatIntervalMs,
  otherMasterIntervalMs,
  registerDeadlineMs,
  registerRetryMs,
} from "../limits.js";
import type { NodeOptions } from "../node-options.js";
import type { MasterLink, NodeBehaviour } from "./calls.js";
import { ConnectionError } from "./connection-problems.js";
import type { Masters } from "./masters.js";

export interface MembershipTimes {
  readonly heartbeatIntervalMs: number;
  readonly registerRetryMs: number;
}

export const membershipTimes: MembershipTimes = { heartbeatIntervalMs, registerRetryMs };

export interface MembershipDeps<Link extends MasterLink = MasterLink> {
  readonly masters: Masters<Link>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly times: MembershipTimes;
  request(): RegisterNodeRequest;
  /** Returns the statistics for a heartbeat, or undefined to skip this heartbeat. */
  stats(): Promise<NodeStats | undefined>;
  onRegistered(): void;
  readonly onHeartbeat?: NodeBehaviour["onHeartbeat"];
  /** Called after each response of a master: true if data nodes with TLS must accept plain text. */
  onPlainTextRule?(acceptsPlainText: boolean): void;
}

/**
 * Registers a node and sends heartbeats until the signal is aborted. Retries after all
 * failures that can be temporary.
 *
 * @throws FatalError if the node was never registered, and no configured address belongs to a
 *   master.
 */
export async function keepMembership(deps: MembershipDeps, signal: AbortSignal): Promise<void> {
  const logged = new Set<string>();
  let wasRegistered = false;
  let wrongAddressesCount = 0;
  for (;;) {
    try {
      await registerOnce(deps, registerDeadlineMs, signal);
      deps.onRegistered();
      wasRegistered = true;
      logged.clear();
      await heartbeatUntilLost(deps, signal);
    } catch (error) {
      if (isAborted(signal)) return;
      const why = textOf(error);
      if (!logged.has(why)) deps.logger.warn({ event: "register-failed", why }, retryText);
      logged.add(why);
      const isWrongAddress = error instanceof ConnectionError && error.isWrongAddress;
      wrongAddressesCount = isWrongAddress ? wrongAddressesCount + 1 : 0;
      // Each failure selects the next master, so `count` failures in a row cover all addresses.
      if (!wasRegistered && wrongAddressesCount >= deps.masters.count) {
        throw new FatalError(exitCode.config, why, {}, error);
      }
      await pause(deps.clock, deps.times.registerRetryMs, signal);
    }
    if (isAborted(signal)) return;
  }
}

const retryText = "could not register; trying again";

export async function registerOnce(
  deps: MembershipDeps,
  deadlineMs: number,
  signal: AbortSignal,
): Promise<void> {
  const request = deps.request();
  const response = await deps.masters
    .call("RegisterNode", request, { deadlineMs, signal })
    .catch((error: unknown) => {
      if (!isFromOlderMaster(error, request)) throw error;
      deps.masters.selectNext();
      throw new Error(olderMasterText, { cause: error });
    });
  // Older masters omit `accepts_plain_text`, which then counts as false.
  deps.onPlainTextRule?.(response.accepts_plain_text === true);
  deps.logger.info(
    { event: "registered", clusterUuid: response.cluster_uuid, version: response.cluster_version },
    "The node is registered",
  );
}

const olderMasterText =
  "a master runs release 0.5 or older, which does not support data nodes with a storage engine: " +
  "upgrade all masters, and run `quidditch-admin upgrade finish`";

function isFromOlderMaster(error: unknown, request: RegisterNodeRequest): boolean {
  if (request.engine_grpc_port === undefined) return false;
  return statusOf(error) === status.INVALID_ARGUMENT && textOf(error).includes("grpc_port");
}

const gatedCapabilities: ReadonlySet<string> = new Set([
  "disk_format_2",
  "snapshots",
  "data_streams",
  "repository_format_2",
  "http_address",
]);

async function heartbeatUntilLost(deps: MembershipDeps, signal: AbortSignal): Promise<void> {
  const { clock, masters } = deps;
  const registered = deps.request();
  // Any master can then request a new registration after `upgrade finish`.
  const capabilities = (registered.capabilities ?? []).filter((name) =>
    gatedCapabilities.has(name),
  );
  const sender = { ...senderOf(registered), ...(capabilities.length > 0 && { capabilities }) };
  const limits = { deadlineMs: heartbeatDeadlineMs, signal };
  let otherMasterDueMs = clock.monotonicMs() + otherMasterIntervalMs;
  for (;;) {
    await pause(clock, deps.times.heartbeatIntervalMs, signal);
    if (signal.aborted) return;
    const stats = await deps.stats();
    if (stats === undefined) continue;
    const heartbeat = { ...sender, stats };
    if (clock.monotonicMs() >= otherMasterDueMs) {
      otherMasterDueMs = clock.monotonicMs() + otherMasterIntervalMs;
      masters.checkOther(heartbeat, limits).catch(() => undefined);
    }
    try {
      const response = await masters.call("NodeHeartbeat", heartbeat, limits);
      deps.onPlainTextRule?.(response.accepts_plain_text === true);
      if (!response.acknowledged) return;
      deps.onHeartbeat?.(response);
    } catch (error) {
      // FAILED_PRECONDITION only means that there is no leader, so the registration stays valid.
      if (statusOf(error) !== status.FAILED_PRECONDITION) return;
    }
  }
}

function senderOf(registered: RegisterNodeRequest): UnregisterNodeRequest {
  const { node_id: nodeId = "", process_uuid: processUuid } = registered;
  return {
    node_id: nodeId,
    ...(processUuid === undefined ? {} : { process_uuid: processUuid }),
  };
}

export async function unregister(
  masters: Masters,
  registered: RegisterNodeRequest,
  budgetMs: number,
): Promise<void> {
  const { signal } = new AbortController();
  await masters.callUntilDecided("UnregisterNode", senderOf(registered), { budgetMs, signal });
}

/** TypeScript assumes that `aborted` does not change during an await. A function avoids that. */
function isAborted(signal: AbortSignal): boolean {
  return signal.aborted;
}

export function registration(
  options: Pick<
    NodeOptions,
    "nodeId" | "bindAddr" | "advertiseAddr" | "tier" | "maxShards" | "labels" | "version"
  >,
  port: number,
  behaviour: Pick<NodeBehaviour, "capabilities" | "processUuid" | "engineKind">,
): RegisterNodeRequest {
  const { capabilities, processUuid, engineKind } = behaviour;
  return {
    node_id: options.nodeId,
    node_type: "NODE_TYPE_DATA",
    // If this is a wildcard address, the master uses the source address of the call.
    bind_addr: options.advertiseAddr ?? options.bindAddr,
    // Older masters would ignore the engine, and give the node copies that it cannot read. They
    // reject a registration without `grpc_port`.
    ...(engineKind === undefined
      ? { grpc_port: port }
      : { engine_kind: engineKind, engine_grpc_port: port }),
    attributes: {
      storage_tier: options.tier,
      max_shards: options.maxShards,
      simd_enabled: false,
      version: options.version,
      labels: { ...options.labels },
    },
    capabilities: [...capabilities],
    ...(processUuid === undefined ? {} : { process_uuid: processUuid }),
  };
}
