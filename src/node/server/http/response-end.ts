/** Tells when a response needs no more memory, and ends one that its client does not read. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";

import { unreadMsMax } from "../limits.js";

/** A response that waits behind another one on its connection gets no event when that closes. */
const listenersOf = new WeakMap<Socket, Set<() => void>>();

export function onResponseEnd(
  { socket }: IncomingMessage,
  response: ServerResponse,
  listener: () => void,
): void {
  if (socket.destroyed) {
    listener();
    return;
  }
  const listeners = listenersOf.get(socket) ?? watch(socket);
  listeners.add(listener);
  response.once("close", () => {
    if (listeners.delete(listener)) listener();
  });
}

function watch(socket: Socket): Set<() => void> {
  const listeners = new Set<() => void>();
  listenersOf.set(socket, listeners);
  socket.once("close", () => {
    for (const listener of listeners) if (listeners.delete(listener)) listener();
  });
  return listeners;
}

/** Closes the connection if it has unsent data, and no traffic for `unreadMsMax`. */
export function closeIfUnread({ socket }: IncomingMessage, response: ServerResponse): void {
  response.setTimeout(unreadMsMax, () => {
    if (socket.writableLength > 0) socket.destroy();
  });
}
