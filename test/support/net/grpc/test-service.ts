/** A service whose messages are plain bytes, on either gRPC server, and a client of it. */
import { createServer, type AddressInfo, type Server as Listener, type Socket } from "node:net";

import { Client, Metadata, Server, ServerCredentials, credentials } from "@grpc/grpc-js";
import type {
  ClientDuplexStream,
  ClientReadableStream,
  ServerDuplexStream,
  ServerUnaryCall,
  ServerWritableStream,
  ServiceDefinition,
  ServiceError,
  StatusObject,
  handleUnaryCall,
  sendUnaryData,
} from "@grpc/grpc-js";

import type { Clock } from "../../../../src/base/clock.js";
import { GrpcServer } from "../../../../src/net/grpc/server.js";
import { systemClock } from "../../../../src/host/system-clock.js";
import { testLimits } from "../http2/echo-server.js";

export type ServerKind = "native" | "grpc-js";

const same = (bytes: Buffer): Buffer => bytes;

function method(name: string, requestStream: boolean, responseStream: boolean): object {
  const codecs = { requestSerialize: same, requestDeserialize: same };
  const answers = { responseSerialize: same, responseDeserialize: same };
  return { path: `/test.Bytes/${name}`, requestStream, responseStream, ...codecs, ...answers };
}

const definition = {
  One: method("One", false, false),
  Many: method("Many", false, true),
  Both: method("Both", true, true),
  Missing: method("Missing", false, false),
  Alike: { ...method("Alike", false, false), isShared: true },
} as unknown as ServiceDefinition;

/** A test replaces the handler that it examines. */
export interface TestHandlers {
  one: handleUnaryCall<Buffer, Buffer>;
  /** Called once for identical calls, if the server supports that. */
  alike: handleUnaryCall<Buffer, Buffer>;
  many: (call: ServerWritableStream<Buffer, Buffer>) => void;
  both: (call: ServerDuplexStream<Buffer, Buffer>) => void;
}

export const requestBytesMax: number = 128 * 1024;
export const responseBytesMax: number = 256 * 1024;

export interface Ended {
  readonly code: number;
  readonly details: string;
  readonly message: Buffer | undefined;
  readonly head: Metadata | undefined;
  readonly trailer: Metadata;
}

export class TestService {
  readonly handlers: TestHandlers = {
    one: (call, respond) => {
      respond(null, call.request);
    },
    alike: (call, respond) => {
      respond(null, call.request);
    },
    many: (call) => {
      call.end();
    },
    both: (call) => {
      call.on("data", (message: Buffer) => call.write(message));
      call.on("end", () => {
        call.end();
      });
    },
  };
  readonly thrown: unknown[] = [];
  readonly misbehaviours: string[] = [];
  port = 0;
  client: Client = new Client("127.0.0.1:1", credentials.createInsecure());
  readonly server: Server;
  readonly #listener: Listener;
  readonly #injector: ReturnType<Server["createConnectionInjector"]>;
  readonly #sockets = new Set<Socket>();

  constructor(kind: ServerKind, clock: Clock = systemClock) {
    this.server = kind === "native" ? this.#native(clock) : new Server(libraryOptions);
    this.server.addService(definition, {
      One: (call: ServerUnaryCall<Buffer, Buffer>, respond: sendUnaryData<Buffer>) => {
        this.handlers.one(call, respond);
      },
      Alike: (call: ServerUnaryCall<Buffer, Buffer>, respond: sendUnaryData<Buffer>) => {
        this.handlers.alike(call, respond);
      },
      Many: (call: ServerWritableStream<Buffer, Buffer>) => {
        this.handlers.many(call);
      },
      Both: (call: ServerDuplexStream<Buffer, Buffer>) => {
        this.handlers.both(call);
      },
    });
    this.#injector = this.server.createConnectionInjector(ServerCredentials.createInsecure());
    this.#listener = createServer({ noDelay: true }, (socket) => {
      this.#sockets.add(socket);
      this.#injector.injectConnection(socket);
    });
  }

  async start(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#listener.listen(0, "127.0.0.1", resolve);
    });
    this.port = (this.#listener.address() as AddressInfo).port;
    this.client.close();
    this.client = new Client(`127.0.0.1:${String(this.port)}`, credentials.createInsecure(), {
      "grpc.use_local_subchannel_pool": 1,
    });
  }

  /** Rejects new calls, and gives running calls `graceMs` to finish. */
  drain(graceMs: number): void {
    this.#injector.drain(graceMs);
  }

  /** Resolves when all connections are closed. */
  closed(): Promise<void> {
    return new Promise((resolve) => {
      this.server.tryShutdown(() => {
        resolve();
      });
    });
  }

  async stop(): Promise<void> {
    this.client.close();
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => {
      this.#listener.close(resolve);
    });
  }

  /** Calls a unary method; never rejects. */
  one(
    message: Buffer,
    options: { metadata?: Metadata; name?: string; deadline?: number } = {},
  ): Promise<Ended> {
    const { metadata = new Metadata(), name = "One", deadline = Infinity } = options;
    return new Promise((resolve) => {
      let answer: Buffer | undefined;
      let head: Metadata | undefined;
      const done = (_error: ServiceError | null, value?: Buffer): void => {
        answer = value;
      };
      const path = `/test.Bytes/${name}`;
      const call = this.client.makeUnaryRequest(
        path,
        same,
        same,
        message,
        metadata,
        { deadline },
        done,
      );
      call.on("metadata", (given: Metadata) => {
        head = given;
      });
      call.on("status", ({ code, details, metadata: trailer }: StatusObject) => {
        setImmediate(() => {
          resolve({ code, details, message: answer, head, trailer });
        });
      });
    });
  }

  many(message: Buffer): ClientReadableStream<Buffer> {
    return this.client.makeServerStreamRequest("/test.Bytes/Many", same, same, message);
  }

  both(): ClientDuplexStream<Buffer, Buffer> {
    return this.client.makeBidiStreamRequest("/test.Bytes/Both", same, same);
  }

  #native(clock: Clock): Server {
    const server = new GrpcServer({
      clock,
      connection: testLimits,
      requestBytesMax,
      responseBytesMax,
      admit: () => undefined,
      onMisbehaviour: (_peer, text) => {
        this.misbehaviours.push(text);
      },
      onThrown: (_where, thrown) => {
        this.thrown.push(thrown);
      },
    });
    return server as unknown as Server;
  }
}

const libraryOptions = {
  "grpc.max_receive_message_length": requestBytesMax,
  "grpc.max_send_message_length": responseBytesMax,
  "grpc.enable_channelz": 0,
};
