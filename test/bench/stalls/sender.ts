/** Sends the requests of the stalls benchmark, and discards the responses. */
import { Agent, request as httpRequest, type IncomingMessage } from "node:http";

import { Client, credentials, status, type ServiceError } from "@grpc/grpc-js";

import { mediaTypes } from "../../../src/master/api/rest/response-format.js";
import { callBudgetMaxMs } from "../../../src/master/api/limits.js";
import type { MasterProcessConfig } from "../../support/process-cluster.js";
import { EncodedBody, type GrpcRequest, type HttpRequest, type Request } from "./input.js";

/** Time after which the rest of a long response or of a stream is not read. */
const readingMs = 400;
const shownLength = 200;

/** Undefined if the request was accepted, and otherwise the start of the error. */
export type Rejection = string | undefined;

export class Sender {
  readonly #httpPort: number;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #leader: Client;
  readonly #follower: Client;

  constructor(leader: MasterProcessConfig, follower: MasterProcessConfig) {
    const connect = ({ grpcPort }: MasterProcessConfig): Client =>
      new Client(`127.0.0.1:${String(grpcPort)}`, credentials.createInsecure());
    this.#httpPort = leader.httpPort;
    this.#leader = connect(leader);
    this.#follower = connect(follower);
  }

  /** With `readsAll`, a long HTTP response is read to its end. */
  send(request: Request, readsAll = false): Promise<Rejection> {
    return "grpcPath" in request ? this.#call(request) : this.#fetch(request, readsAll);
  }

  close(): void {
    this.#agent.destroy();
    this.#leader.close();
    this.#follower.close();
  }

  #fetch({ method, path, body }: HttpRequest, readsAll: boolean): Promise<Rejection> {
    const encoded =
      body === undefined || body instanceof EncodedBody
        ? body
        : new EncodedBody("json", Buffer.from(JSON.stringify(body)));
    const headers = encoded && {
      "content-type": mediaTypes[encoded.format],
      "content-length": encoded.bytes.length,
    };
    const options = { host: "127.0.0.1", port: this.#httpPort, agent: this.#agent };
    return new Promise((resolve) => {
      const signal = AbortSignal.timeout(callBudgetMaxMs);
      const sent = httpRequest({ ...options, method, path, headers, signal }, (response) => {
        resolve(rejectionOf(response, readsAll ? callBudgetMaxMs : readingMs));
      });
      sent.on("error", (error) => {
        resolve(error.message);
      });
      sent.end(encoded?.bytes);
    });
  }

  #call({ grpcPath, message, isStream, isForwarded }: GrpcRequest): Promise<Rejection> {
    const client = isForwarded ? this.#follower : this.#leader;
    const deadline = Date.now() + (isStream ? readingMs : callBudgetMaxMs);
    const same = (bytes: Buffer): Buffer => bytes;
    return new Promise((resolve) => {
      // On the wire, a unary call is a stream with one response.
      const call = client.makeServerStreamRequest(grpcPath, same, same, message, { deadline });
      call.on("error", ({ code, message: text }: ServiceError) => {
        const isCut = isStream && code === status.DEADLINE_EXCEEDED;
        resolve(isCut ? undefined : text.slice(0, shownLength));
      });
      call.on("status", ({ code }) => {
        if (code === status.OK) resolve(undefined);
      });
      call.resume();
    });
  }
}

function rejectionOf(response: IncomingMessage, readingMsMax: number): Promise<Rejection> {
  const { statusCode = 0 } = response;
  let start = "";
  const timer = setTimeout(() => response.destroy(), readingMsMax);
  response.on("data", (chunk: Buffer) => {
    start ||= chunk.toString("utf8", 0, shownLength);
  });
  return new Promise((resolve) => {
    response.on("close", () => {
      clearTimeout(timer);
      resolve(statusCode < 400 ? undefined : `${String(statusCode)} ${start}`);
    });
  });
}
