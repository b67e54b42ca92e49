/** The first bytes of a direct connection, which name its token. */
import { PassThrough } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";

import { ServerCredentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";

import { encodeOpening, tokenBytes } from "../../../../../src/master/peers/direct/records.js";
import { SharedPortServer } from "../../../../../src/master/peers/direct/server.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

it.each([1, 3, 19, 20, 100])(
  "an opening that waits in pieces of %i bytes is read",
  async (size) => {
    const token = "ab".repeat(tokenBytes);
    const received: string[] = [];
    const server = new SharedPortServer({}, new VirtualClock(), (connection, given) => {
      received.push(given);
      connection.on("data", (piece: Buffer) => received.push(piece.toString())).resume();
    });
    const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
    onTestFinished(() => {
      injector.destroy();
    });
    const sent = Buffer.concat([encodeOpening(token), Buffer.from("rest")]);
    const socket = new PassThrough();
    for (let at = 0; at < sent.length; at += size) socket.write(sent.subarray(at, at + size));
    injector.injectConnection(socket);
    await nextTurn();
    expect(received.join("")).toBe(`${token}rest`);
  },
);
