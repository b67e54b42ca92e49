/** Handles fastify's client errors: data that is not valid HTTP, too large headers and timeouts. */
import { type ServerResponse, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import { errorBody } from "./errors.js";

/** A socket with its response in progress. The types of Node.js do not declare this property. */
interface WithResponse {
  readonly _httpMessage?: ServerResponse | null;
}

const statuses: Readonly<Record<string, number>> = {
  ERR_HTTP_REQUEST_TIMEOUT: 408,
  HPE_HEADER_OVERFLOW: 431,
};

export function respondToInvalidHttp(error: NodeJS.ErrnoException, socket: Socket): void {
  const { code = "", message } = error;
  if (code === "ECONNRESET" || socket.destroyed) return;
  const response = (socket as WithResponse)._httpMessage;
  // If a client sends a body without `Content-Length`, Node.js reads the body as a second, invalid
  // request. The first request still gets its response before the connection closes.
  if (response?.req.complete === true) {
    if (!response.headersSent) response.setHeader("connection", "close");
    response.once("finish", () => socket.end());
    return;
  }
  if (!socket.writable || response?.headersSent === true) {
    socket.destroy();
    return;
  }
  const status = statuses[code] ?? 400;
  const text = `the request is not valid HTTP: ${message}`;
  const cause = { type: "illegal_argument_exception", reason: text };
  const body = JSON.stringify(errorBody(status, cause));
  const head = [
    `HTTP/1.1 ${String(status)} ${STATUS_CODES[status] ?? ""}`,
    "content-type: application/json; charset=utf-8",
    `content-length: ${String(Buffer.byteLength(body))}`,
    "connection: close",
  ];
  socket.end(`${head.join("\r\n")}\r\n\r\n${body}`);
}
