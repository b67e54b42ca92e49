/** Each function returns what a peer would receive: the value after real encoding and decoding. */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Message } from "../../../src/master/raft/types.js";
import { decodeMessages, encodeMessage } from "../../../src/master/peers/message-codec.js";
import {
  decodeAdminister,
  decodeAdministered,
  decodeProbe,
  decodeReport,
  encodeAdminister,
  encodeAdministered,
  encodeProbe,
  encodeReport,
} from "../../../src/master/peers/member-codec.js";
import type {
  AdministerCall,
  AdministerResult,
  PeerProbeResponse,
  StateReport,
} from "../../../src/master/peers/types.js";
import { wire } from "../../../src/common/net/protocol/load.js";

export function messagesThroughWire(messages: readonly Message[]): Message[] {
  const { Stream } = wire.PeerService.service;
  const bytes = Stream.requestSerialize({ messages: messages.map(encodeMessage) });
  const frame = Stream.requestDeserialize(bytes);
  return decodeMessages(frame.messages);
}

export function reportThroughWire(report: StateReport): StateReport {
  const { Stream } = wire.PeerService.service;
  const bytes = Stream.requestSerialize({ report: encodeReport(report) });
  const frame = Stream.requestDeserialize(bytes);
  return decodeReport(assertDefined(frame.report ?? undefined, "the report"));
}

export function probeThroughWire(response: PeerProbeResponse): PeerProbeResponse {
  const { Probe } = wire.PeerService.service;
  const bytes = Probe.responseSerialize(encodeProbe(response));
  return decodeProbe(Probe.responseDeserialize(bytes));
}

export function administerCallThroughWire(call: AdministerCall): AdministerCall {
  const { Administer } = wire.PeerService.service;
  const bytes = Administer.requestSerialize(encodeAdminister(call));
  return decodeAdminister(Administer.requestDeserialize(bytes));
}

export function administerResultThroughWire(result: AdministerResult): AdministerResult {
  const { Administer } = wire.PeerService.service;
  const bytes = Administer.responseSerialize(encodeAdministered(result));
  return decodeAdministered(Administer.responseDeserialize(bytes));
}
