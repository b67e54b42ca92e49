/**
 * A gRPC service whose messages are plain bytes, with a grpc-js client. The service runs on this
 * project's gRPC server (`native`) or on the server of grpc-js, so that tests can compare the two.
 */
import { once } from "node:events";
import { createServer, type AddressInfo, type Server as TcpServer, type Socket } from "node:net";

import { Client, Metadata, Server, ServerCredentials, credentials } from "@grpc/grpc-js";
import type {
  ClientDuplexStream,
  ClientReadableStream,
  ServerDuplexStream,
  ServerUnaryCall,
  ServerWritableStream,
  MethodDefinition,
  ServiceError,
  StatusObject,
  handleUnaryCall,
  sendUnaryData,
} from "@grpc/grpc-js";

import type { Clock } from "../../../../src/common/base/clock.js";
import { GrpcServer } from "../../../../src/common/net/grpc/server.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { testLimits } from "../http2/echo-server.js";

export type ServerKind = "native" | "grpc-js";

const asIs = (bytes: Buffer): Buffer => bytes;

const echo: handleUnaryCall<Buffer, Buffer> = (call, respond) => {
  respond(null, call.request);
};

function unaryMethod(name: string): MethodDefinition<Buffer, Buffer> {
  return {
    path: `/test.Bytes/${name}`,
    requestStream: false,
    responseStream: false,
    requestSerialize: asIs,
    requestDeserialize: asIs,
    responseSerialize: asIs,
    responseDeserialize: asIs,
  };
}

/** `One` is unary, `Many` streams responses, and `Both` streams in both directions. */
const serviceDefinition = {
  One: unaryMethod("One"),
  Many: { ...unaryMethod("Many"), responseStream: true },
  Both: { ...unaryMethod("Both"), requestStream: true, responseStream: true },
  /** Has no handler, for tests of calls to an unimplemented method. */
  Missing: unaryMethod("Missing"),
  /** Unary. On the native server, identical calls can share one run of the handler. */
  Alike: { ...unaryMethod("Alike"), isShared: true },
};

/** A test can replace each handler. */
export interface TestHandlers {
  unary: handleUnaryCall<Buffer, Buffer>; // For `One`.
  sharedUnary: handleUnaryCall<Buffer, Buffer>; // For `Alike`.
  serverStream: (call: ServerWritableStream<Buffer, Buffer>) => void; // For `Many`.
  bidiStream: (call: ServerDuplexStream<Buffer, Buffer>) => void; // For `Both`.
}

export const requestBytesMax: number = 128 * 1024;
export const responseBytesMax: number = 256 * 1024;

export interface UnaryOutcome {
  readonly code: number;
  readonly details: string;
  readonly message: Buffer | undefined;
  readonly headers: Metadata | undefined;
  readonly trailer: Metadata;
}

export class TestService {
  readonly handlers: TestHandlers = {
    unary: echo,
    sharedUnary: echo,
    serverStream: (call) => {
      call.end();
    },
    bidiStream: (call) => {
      call.on("data", (message: Buffer) => call.write(message));
      call.on("end", () => {
        call.end();
      });
    },
  };
  /** The native server's reports of protocol violations by clients. */
  readonly misbehaviours: string[] = [];
  port = 0;
  /** An unused placeholder until `start`. */
  client: Client = new Client("127.0.0.1:1", credentials.createInsecure());
  readonly server: Server;
  readonly #listener: TcpServer;
  /** Passes the sockets that `#listener` accepts to the gRPC server. */
  readonly #injector: ReturnType<Server["createConnectionInjector"]>;
  readonly #sockets = new Set<Socket>();

  constructor(kind: ServerKind, clock: Clock = systemClock) {
    this.server = kind === "native" ? this.#createNativeServer(clock) : new Server(grpcJsOptions);
    this.server.addService(serviceDefinition, {
      One: (call: ServerUnaryCall<Buffer, Buffer>, respond: sendUnaryData<Buffer>) => {
        this.handlers.unary(call, respond);
      },
      Alike: (call: ServerUnaryCall<Buffer, Buffer>, respond: sendUnaryData<Buffer>) => {
        this.handlers.sharedUnary(call, respond);
      },
      Many: (call: ServerWritableStream<Buffer, Buffer>) => {
        this.handlers.serverStream(call);
      },
      Both: (call: ServerDuplexStream<Buffer, Buffer>) => {
        this.handlers.bidiStream(call);
      },
    });
    this.#injector = this.server.createConnectionInjector(ServerCredentials.createInsecure());
    this.#listener = createServer({ noDelay: true }, (socket) => {
      this.#sockets.add(socket);
      this.#injector.injectConnection(socket);
    });
  }

  async start(): Promise<void> {
    await once(this.#listener.listen(0, "127.0.0.1"), "listening");
    this.port = (this.#listener.address() as AddressInfo).port;
    this.client.close();
    this.client = new Client(`127.0.0.1:${String(this.port)}`, credentials.createInsecure(), {
      "grpc.use_local_subchannel_pool": 1, // Shares no connection with other clients.
    });
  }

  /** Rejects new calls, and gives running calls `graceMs` to finish. */
  drain(graceMs: number): void {
    this.#injector.drain(graceMs);
  }

  /** Starts a graceful shutdown, and resolves when all connections are closed. */
  shutDownGracefully(): Promise<void> {
    return new Promise((resolve) => {
      this.server.tryShutdown(() => {
        resolve();
      });
    });
  }

  async stop(): Promise<void> {
    this.client.close();
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#listener.close(), "close");
  }

  /** Calls the unary method `name`, by default `One`. A failure resolves with its status code. */
  unary(
    message: Buffer,
    options: { metadata?: Metadata; name?: string; deadline?: number } = {},
  ): Promise<UnaryOutcome> {
    const { metadata = new Metadata(), name = "One", deadline = Infinity } = options;
    return new Promise((resolve) => {
      let response: Buffer | undefined;
      let headers: Metadata | undefined;
      const saveResponse = (_error: ServiceError | null, value?: Buffer): void => {
        response = value;
      };
      const path = `/test.Bytes/${name}`;
      const call = this.client.makeUnaryRequest(
        path,
        asIs,
        asIs,
        message,
        metadata,
        { deadline },
        saveResponse,
      );
      call.on("metadata", (received: Metadata) => {
        headers = received;
      });
      call.on("status", ({ code, details, metadata: trailer }: StatusObject) => {
        // Waits one iteration of the event loop, so that the other callbacks of the call run first.
        setImmediate(() => {
          resolve({ code, details, message: response, headers, trailer });
        });
      });
    });
  }

  serverStream(message: Buffer): ClientReadableStream<Buffer> {
    return this.client.makeServerStreamRequest("/test.Bytes/Many", asIs, asIs, message);
  }

  bidiStream(): ClientDuplexStream<Buffer, Buffer> {
    return this.client.makeBidiStreamRequest("/test.Bytes/Both", asIs, asIs);
  }

  #createNativeServer(clock: Clock): Server {
    const server = new GrpcServer({
      clock,
      connection: testLimits,
      requestBytesMax,
      responseBytesMax,
      admit: () => undefined, // Accepts every caller.
      onMisbehaviour: (_peer, text) => {
        this.misbehaviours.push(text);
      },
      onThrown: () => undefined,
    });
    // GrpcServer has the methods of grpc-js's `Server` that this class calls.
    return server as unknown as Server;
  }
}

const grpcJsOptions = {
  "grpc.max_receive_message_length": requestBytesMax,
  "grpc.max_send_message_length": responseBytesMax,
  "grpc.enable_channelz": 0,
};
