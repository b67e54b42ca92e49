/**
 * The common part of both sides of an HTTP/2 connection (RFC 9113). It reads frames, checks their
 * order, responds to SETTINGS and PING, and manages the window of the connection. The other side is
 * not trusted: limits.ts has a limit for every kind of frame.
 */
import type { Duplex } from "node:stream";

import { assert } from "../../base/assert.js";
import {
  ConnectionError,
  errorCode,
  type ErrorCode,
  type Frame,
  frameFlag,
  FrameReader,
  frameType,
  type HeaderBlock,
  OpenHeaderBlock,
  type PeerSettings,
  pingFrame,
  readSettings,
  settingsAck,
  uint31,
  windowUpdateFrame,
  withoutPadding,
} from "./frames.js";
import * as limits from "./limits.js";
import { frameAllowances, type LimitedFrame, windowUpdatesPerDataFrame } from "./limits.js";
import { Output, Sender, type SendingStream } from "./sender.js";

/** All methods may throw a ConnectionError. */
export interface EndpointOwner<Stream extends SendingStream> {
  readonly streams: Pick<OpenStreams<Stream>, "get" | "all">;
  /** The frame is already counted in the window of the connection. */
  onData(frame: Frame): void;
  onBlock(block: HeaderBlock): void;
  onReset(streamId: number, code: number): void;
  onGoAway(lastStreamId: number): void;
  onSettings(settings: PeerSettings): void;
  /** True if the stream was never opened. */
  isIdle(streamId: number): boolean;
  /** Resets a stream on which the other side has violated the protocol. */
  reset(stream: Stream, code: ErrorCode): void;
  /** Called if the other side does not read what is sent to it, so that the connection must end. */
  onUnread(error: ConnectionError): void;
}

export class Endpoint<Stream extends SendingStream> {
  /** Its `read` throws a ConnectionError if the connection must be closed. */
  readonly reader: FrameReader;
  readonly output: Output;
  readonly sender: Sender;
  readonly counts: FrameCounts = new FrameCounts();
  readonly #owner: EndpointOwner<Stream>;
  #block: OpenHeaderBlock | undefined;
  #hasSettings = false;
  #onRoundTrip: (() => void) | undefined;
  #settingsWaitMs = 0;
  #receivedBytes = 0;

  /**
   * `unsentBytesMax` limits the data that waits for the other side to open its flow-control window.
   */
  constructor(socket: Duplex, unsentBytesMax: number, owner: EndpointOwner<Stream>) {
    this.#owner = owner;
    this.output = new Output(socket, () => {
      this.sender.pump();
    });
    this.sender = new Sender(this.output, this.counts, {
      unsentBytesMax,
      onUnread: () => {
        owner.onUnread(
          new ConnectionError(errorCode.enhanceYourCalm, "peer stopped reading responses"),
        );
      },
    });
    this.reader = new FrameReader((frame) => {
      this.#onFrame(frame);
    });
  }

  /**
   * Sends a control frame, and fails the connection if too much output is unsent because the other
   * side provokes such frames but does not read them.
   */
  control(frame: Buffer): void {
    const { output } = this;
    output.write(frame);
    if (output.unsentBytes <= limits.controlUnsentBytesMax + limits.writeRoundBytesMax) return;
    const text = "the peer does not read control frames";
    this.#owner.onUnread(new ConnectionError(errorCode.enhanceYourCalm, text));
  }

  /**
   * Calls back when the other side has received all previous frames, and the frames that the other
   * side sent before that have arrived here. Never calls back if the other side does not respond.
   */
  afterRoundTrip(callback: () => void): void {
    this.#onRoundTrip = callback;
    this.output.write(pingFrame(roundTripPayload, false));
  }

  /**
   * Call it every `ms` milliseconds. Returns an error text if the first SETTINGS frame or the rest
   * of a header block is overdue.
   */
  findLate(ms: number): string | undefined {
    if (!this.#hasSettings) {
      this.#settingsWaitMs += ms;
      if (this.#settingsWaitMs > limits.greetingMsMax) return "no SETTINGS frame was received";
    }
    if (this.#block === undefined) return undefined;
    this.#block.openMs += ms;
    const isLate = this.#block.openMs > limits.headerBlockMsMax;
    return isLate ? "header block timed out" : undefined;
  }

  #onFrame(frame: Frame): void {
    if (this.#block !== undefined) {
      const block = this.#block.next(frame);
      if (block === undefined) return;
      this.#block = undefined;
      this.#owner.onBlock(block);
      return;
    }
    if (!this.#hasSettings && frame.type !== frameType.settings) {
      throw new ConnectionError(errorCode.protocol, "the first frame must be SETTINGS");
    }
    this.#dispatch(frame);
  }

  #dispatch(frame: Frame): void {
    switch (frame.type) {
      case frameType.data:
        this.#consumeWindow(frame.end - frame.start);
        this.#owner.onData(frame);
        return;
      case frameType.headers:
        this.#onHeaders(frame);
        return;
      case frameType.priority:
        this.#onPriority(frame);
        return;
      case frameType.reset:
        this.#onReset(frame);
        return;
      case frameType.settings:
        this.#onSettings(frame);
        return;
      case frameType.ping:
        this.#onPing(frame);
        return;
      case frameType.goAway:
        this.#onGoAway(frame);
        return;
      case frameType.windowUpdate:
        this.#onWindowUpdate(frame);
        return;
      case frameType.pushPromise:
        throw unexpectedFrame("PUSH_PROMISE");
      case frameType.continuation:
        throw unexpectedFrame("CONTINUATION");
      default:
        this.counts.add("other");
    }
  }

  #consumeWindow(bytes: number): void {
    this.#receivedBytes += bytes;
    if (this.#receivedBytes > limits.connectionWindowBytes) {
      throw new ConnectionError(errorCode.flowControl, "data exceeds the window of the connection");
    }
    if (this.#receivedBytes * 2 < limits.connectionWindowBytes) return;
    this.control(windowUpdateFrame(0, this.#receivedBytes));
    this.#receivedBytes = 0;
  }

  #onHeaders(frame: Frame): void {
    const { streamId, flags, bytes } = frame;
    // Clients use odd IDs. Server push is disabled.
    if (streamId % 2 === 0) throw unexpectedFrame("HEADERS");
    const { start: from, end } = withoutPadding(frame);
    const hasPriority = (flags & frameFlag.priority) !== 0;
    const start = hasPriority ? from + 5 : from;
    if (start > end) throw new ConnectionError(errorCode.frameSize, "HEADERS are too short");
    if (hasPriority) checkPriority(frame, from);
    const isLast = (flags & frameFlag.endStream) !== 0;
    const block: HeaderBlock = { streamId, isLast, bytes, start, end };
    if ((flags & frameFlag.endHeaders) === 0) this.#block = new OpenHeaderBlock(block);
    else this.#owner.onBlock(block);
  }

  #onPriority(frame: Frame): void {
    const { streamId, start, end } = frame;
    if (streamId === 0) throw unexpectedFrame("PRIORITY");
    this.counts.add("other");
    if (end - start !== 5) throw new ConnectionError(errorCode.frameSize, "PRIORITY");
    checkPriority(frame, start);
  }

  #onReset({ streamId, bytes, start, end }: Frame): void {
    if (end - start !== 4) throw new ConnectionError(errorCode.frameSize, "RST_STREAM");
    if (streamId === 0 || this.#owner.isIdle(streamId)) throw unexpectedFrame("RST_STREAM");
    this.counts.add("reset");
    this.#owner.onReset(streamId, bytes.readUInt32BE(start));
  }

  #onSettings(frame: Frame): void {
    const settings = readSettings(frame);
    this.#hasSettings = true;
    if (settings === undefined) return;
    this.counts.add("settings");
    const { windowBytes, frameBytesMax } = settings;
    if (frameBytesMax !== undefined) this.sender.resizeFrames(frameBytesMax);
    this.control(settingsAck);
    if (windowBytes !== undefined) {
      this.sender.resizeWindows(windowBytes, this.#owner.streams.all());
    }
    this.#owner.onSettings(settings);
  }

  #onPing({ streamId, flags, bytes, start, end }: Frame): void {
    if (streamId !== 0) throw unexpectedFrame("PING");
    if (end - start !== 8) throw new ConnectionError(errorCode.frameSize, "PING");
    this.counts.add("ping");
    const payload = bytes.subarray(start, end);
    if ((flags & frameFlag.ack) === 0) this.control(pingFrame(payload, true));
    else if (payload.equals(roundTripPayload)) this.#endRoundTrip();
  }

  #endRoundTrip(): void {
    const callback = this.#onRoundTrip;
    this.#onRoundTrip = undefined;
    callback?.();
  }

  #onGoAway({ streamId, bytes, start, end }: Frame): void {
    if (streamId !== 0) throw unexpectedFrame("GOAWAY");
    this.counts.add("other");
    if (end - start < 8) throw new ConnectionError(errorCode.frameSize, "GOAWAY");
    this.#owner.onGoAway(uint31(bytes, start));
  }

  #onWindowUpdate({ streamId, bytes, start, end }: Frame): void {
    if (end - start !== 4) throw new ConnectionError(errorCode.frameSize, "WINDOW_UPDATE");
    this.counts.add("windowUpdate");
    const increment = uint31(bytes, start);
    if (streamId === 0) {
      if (increment === 0)
        throw new ConnectionError(errorCode.protocol, "WINDOW_UPDATE increment is 0");
      this.sender.widen(increment);
      return;
    }
    const stream = this.#owner.streams.get(streamId);
    if (stream === undefined) {
      if (this.#owner.isIdle(streamId)) throw unexpectedFrame("WINDOW_UPDATE");
    } else if (increment === 0) {
      this.#owner.reset(stream, errorCode.protocol);
    } else if (!this.sender.widenStream(stream, increment)) {
      this.#owner.reset(stream, errorCode.flowControl);
    }
  }
}

/** Payload of the PING in `afterRoundTrip`, which differs from that of keepalive PINGs. */
const roundTripPayload = Buffer.alloc(8, 1);

function unexpectedFrame(name: string): ConnectionError {
  return new ConnectionError(errorCode.protocol, `unexpected ${name}`);
}

/** Priorities are ignored, but a stream must not depend on itself. */
function checkPriority({ streamId, bytes }: Frame, at: number): void {
  if (uint31(bytes, at) !== streamId) return;
  throw new ConnectionError(errorCode.protocol, "a stream depends on itself");
}

const kinds = Object.keys(frameAllowances) as readonly LimitedFrame[];

/**
 * Rate limits for frames that cost the receiver more work than the sender. Each kind has a leaky
 * bucket, which {@link forgive} drains.
 */
export class FrameCounts {
  readonly #counts: Record<LimitedFrame, number> = {
    ping: 0,
    settings: 0,
    reset: 0,
    refused: 0,
    windowUpdate: 0,
    emptyData: 0,
    other: 0,
  };

  #isClear = true;

  /** @throws ConnectionError if there were too many frames of this kind. */
  add(kind: LimitedFrame): void {
    this.#isClear = false;
    this.#counts[kind] += 1;
    const { name, burst, perSecond } = frameAllowances[kind];
    if (this.#counts[kind] <= burst) return;
    const allowed = `${String(burst)} at once and ${String(perSecond)} per second are allowed`;
    throw new ConnectionError(errorCode.enhanceYourCalm, `too many ${name} frames: ${allowed}`);
  }

  /**
   * Lowers the counts of PING and WINDOW_UPDATE frames after DATA frames were sent. The other side
   * may respond to each DATA frame with a PING and window updates.
   */
  sentData(framesCount: number): void {
    const counts = this.#counts;
    const { ping, windowUpdate } = counts;
    if (ping > 0) counts.ping = Math.max(0, ping - framesCount);
    if (windowUpdate > 0) {
      const updatesCount = framesCount * windowUpdatesPerDataFrame;
      counts.windowUpdate = Math.max(0, windowUpdate - updatesCount);
    }
  }

  /** Subtracts one second's allowance from each count. */
  forgive(): void {
    if (this.#isClear) return;
    const counts = this.#counts;
    this.#isClear = true;
    for (const kind of kinds) {
      const left = Math.max(0, counts[kind] - frameAllowances[kind].perSecond);
      counts[kind] = left;
      if (left > 0) this.#isClear = false;
    }
  }
}

/**
 * The open streams of a connection, in a sorted array: IDs only increase, and few streams are open.
 * A Map would allocate a new table whenever it becomes empty, which is after every request on most
 * connections.
 */
export class OpenStreams<Stream extends { readonly id: number }> {
  readonly #streams: Stream[] = [];

  get size(): number {
    return this.#streams.length;
  }

  get(id: number): Stream | undefined {
    const stream = this.#streams[this.#positionOf(id)];
    return stream?.id === id ? stream : undefined;
  }

  add(stream: Stream): void {
    assert((this.#streams.at(-1)?.id ?? 0) < stream.id, "stream IDs must increase");
    this.#streams.push(stream);
  }

  delete(id: number): void {
    const position = this.#positionOf(id);
    if (this.#streams[position]?.id !== id) return;
    if (position === this.#streams.length - 1) this.#streams.pop();
    else this.#streams.splice(position, 1);
  }

  all(): Stream[] {
    return this.#streams.slice();
  }

  #positionOf(id: number): number {
    let low = 0;
    let high = this.#streams.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#streams[middle]?.id ?? Infinity) < id) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
