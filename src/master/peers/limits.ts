/**
 * Limits of the communication between members. Members use gRPC, and for frequent messages a faster
 * direct connection without gRPC (see direct/link.ts).
 */
import type { ChannelOptions } from "@grpc/grpc-js";

import { assert } from "../../common/base/assert.js";

/** Maximum size of a gRPC message between members, which must hold the largest Raft append. */
export const peerMessageBytesMax: number = 16 * 1024 * 1024;
/** Maximum size of the unsent messages for one peer. Further messages are dropped. */
export const outboxBytesMax: number = 64 * 1024 * 1024;
export const reconnectBackoffMaxMs: number = 1000;
export const reconnectBackoffMinMs = 50;
export const membersCountMax = 64;
/** Maximum number of removed members that a message may list, more than any cluster has. */
export const removedCountMax = 65_536;
/**
 * Maximum number of guests: connected members that are missing from the membership that this member
 * has applied.
 */
export const guestsCountMax = 9;
/** Each connection to the port for members (9300) needs a file descriptor. */
export const peerConnectionsMax = 1_024;
/** Allows several members on one host, but keeps one host from using all connections. */
export const peerConnectionsPerHostMax = 256;
/** Lifetime of a connection whose only purpose is to make a removed member send its hello. */
export const removedGreetingMs = 2000;
export const memberTextCharsMax = 1024;
/**
 * Time that is added to the timeout of a request to list or change members, so that its response
 * can arrive.
 */
export const administerGraceMs = 500;
export const administerBudgetMsMax: number = 10 * 60 * 1000;
export const frameMessagesMax = 1024;
/** Size after which a frame (a batch of messages that is sent at once) accepts no more messages. */
export const frameFullBytes: number = 1024 * 1024;
/**
 * First timeout ("patience") of a connection attempt. It doubles after each round through the
 * addresses of a peer in which an attempt got no response.
 */
export const openingPatienceMinMs: number = 2000;
export const openingPatienceMaxMs: number = 60_000;
/**
 * When a peer connects to this member, a pending attempt to connect to that peer is restarted if
 * the attempt is older than this.
 */
export const openingStaleMs: number = 1000;
export const peerKeepaliveTimeoutMs = 2000;
export const peerKeepaliveIntervalMs = 5000;
/**
 * Maximum size of a frame on a direct connection: `frameFullBytes`, plus a last message of the
 * maximum size.
 */
export const directFrameBytesMax: number = frameFullBytes + peerMessageBytesMax;
/** Maximum number of entries in an append on a direct connection. */
export const appendEntriesMax = 4096;
/** Time for an incoming connection to send the first bytes, which show if it is direct or gRPC. */
export const openingBytesTimeoutMs = 5000;
export const directOpeningTimeoutMs = 2000;
/** Number of failures in a row after which a member pauses direct connections to a peer. */
export const directFailuresMax = 3;
/**
 * Time until the next attempt after `directFailuresMax` failures, during which all messages use
 * gRPC. A direct connection that lasts this long resets the count of failures.
 */
export const directPauseMs = 60_000;
/**
 * Time for which the leader collects its responses to accepted proposals, to send them together.
 */
export const confirmationDelayMs = 5;
/**
 * Maximum number of proposals that wait for a response on a direct connection. Further ones use
 * gRPC.
 */
export const directForwardsMax = 32_768;

assert(peerMessageBytesMax < outboxBytesMax, "the outbox must hold at least one message");
assert(reconnectBackoffMinMs < reconnectBackoffMaxMs, "invalid reconnect back-off range");
assert(openingPatienceMinMs < openingPatienceMaxMs, "invalid connect timeout range");
assert(
  openingStaleMs < openingPatienceMinMs,
  "a stale connection attempt must be replaced before it times out",
);
assert(2 * frameFullBytes < peerMessageBytesMax, "a full frame must still fit its last message");

/**
 * Name of the gRPC trailer with the reason for which a hello, the first message on a connection,
 * was rejected.
 */
export const refusalKey = "quidditch-refusal";
/** Name of the gRPC trailer with the master that the rejection `superseded` names. */
export const newerMasterKey = "quidditch-newer-master-bin";

/**
 * Options of grpc-js for port 9300. Connections between members have no age or idle limit. Only the
 * client has a large flow-control window, because it is the side that receives snapshots.
 */
export const peerClientOptions: ChannelOptions = {
  "grpc.max_receive_message_length": peerMessageBytesMax,
  "grpc.max_send_message_length": peerMessageBytesMax,
  "grpc.initial_reconnect_backoff_ms": reconnectBackoffMinMs,
  "grpc.min_reconnect_backoff_ms": reconnectBackoffMinMs,
  "grpc.max_reconnect_backoff_ms": reconnectBackoffMaxMs,
  "grpc.keepalive_time_ms": peerKeepaliveIntervalMs,
  "grpc.keepalive_timeout_ms": peerKeepaliveTimeoutMs,
  "grpc.keepalive_permit_without_calls": 1,
  "grpc-node.flow_control_window": 8 * 1024 * 1024,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.dns_min_time_between_resolutions_ms": 1000,
  "grpc.service_config_disable_resolution": 1,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_channelz": 0,
};

export const peerServerOptions: ChannelOptions = {
  "grpc.max_receive_message_length": peerMessageBytesMax,
  "grpc.max_send_message_length": peerMessageBytesMax,
  "grpc.max_concurrent_streams": 256,
  "grpc-node.max_session_memory": 256,
  "grpc.keepalive_time_ms": peerKeepaliveIntervalMs,
  "grpc.keepalive_timeout_ms": peerKeepaliveTimeoutMs,
  "grpc.enable_channelz": 0,
};
