/**
 * A client of the gRPC service AllocationAdmin on a local port. A test states the outcome that it
 * expects: the method `ok` throws if the call fails, and `refused` throws if the call succeeds.
 */
import { credentials, Metadata, type ServiceError } from "@grpc/grpc-js";

import { wire } from "../../../src/common/net/protocol/load.js";
import {
  methodDefinitions,
  type RequestOf,
  type ResponseOf,
  type UnaryMethod,
} from "../../../src/common/net/protocol/methods.js";
import type { WatchDrainResponse__Output } from "../../../src/common/generated/quidditch/master/WatchDrainResponse.js";

interface CallOptions {
  /** Time from the start of the call to its deadline. Default: no deadline. */
  readonly deadlineMs?: number;
  readonly metadata?: Metadata;
}

export interface Rejection {
  /** gRPC status code. */
  readonly code: number;
  readonly text: string;
  /** Value of the trailer `quidditch-error-code`, or empty. */
  readonly errorCode: string;
}

export interface WatchedDrain {
  readonly events: WatchDrainResponse__Output[];
  /** Resolves with undefined if the stream ended without an error. */
  readonly ended: Promise<ServiceError | undefined>;
  /** Resolves when `count` events have arrived, or the stream has ended. Calls must not overlap. */
  until(count: number): Promise<void>;
  cancel(): void;
}

export class AllocationOutcomeClient {
  readonly #client: InstanceType<typeof wire.AllocationAdmin>;

  constructor(port: number) {
    this.#client = new wire.AllocationAdmin(
      `127.0.0.1:${String(port)}`,
      credentials.createInsecure(),
      // Prevents gRPC from sharing a connection with other clients in this process.
      { "grpc.use_local_subchannel_pool": 1 },
    );
  }

  close(): void {
    this.#client.close();
  }

  ok<M extends UnaryMethod>(
    method: M,
    request: RequestOf<M>,
    options: CallOptions = {},
  ): Promise<ResponseOf<M>> {
    const definition = methodDefinitions[method];
    const { deadlineMs } = options;
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest<RequestOf<M>, ResponseOf<M>>(
        definition.path,
        definition.requestSerialize as (value: RequestOf<M>) => Buffer,
        definition.responseDeserialize as (bytes: Buffer) => ResponseOf<M>,
        request,
        options.metadata ?? new Metadata(),
        deadlineMs === undefined ? {} : { deadline: Date.now() + deadlineMs },
        (error, response) => {
          if (response === undefined) reject(error ?? new Error("neither response nor error"));
          else resolve(response);
        },
      );
    });
  }

  async refused<M extends UnaryMethod>(
    method: M,
    request: RequestOf<M>,
    options: CallOptions = {},
  ): Promise<Rejection> {
    const error = await this.ok(method, request, options).then(
      () => undefined,
      (thrown: unknown) => thrown as ServiceError,
    );
    if (error === undefined) throw new Error(`${method} succeeded`);
    const errorCode = error.metadata.get("quidditch-error-code")[0]?.toString() ?? "";
    return { code: error.code, text: error.details, errorCode };
  }

  watchDrain(nodeId: string): WatchedDrain {
    const stream = this.#client.WatchDrain({ node_id: nodeId });
    const events: WatchDrainResponse__Output[] = [];
    let hasEnded = false;
    let wakeWaiter: () => void = () => undefined;
    stream.on("data", (event: WatchDrainResponse__Output) => {
      events.push(event);
      wakeWaiter();
    });
    const ended = new Promise<ServiceError | undefined>((resolve) => {
      const end = (error?: ServiceError): void => {
        hasEnded = true;
        wakeWaiter();
        resolve(error);
      };
      stream.on("error", end);
      stream.on("end", () => {
        end();
      });
    });
    return {
      events,
      ended,
      until: async (count) => {
        while (events.length < count && !hasEnded) {
          await new Promise<void>((resolve) => {
            wakeWaiter = resolve;
          });
        }
      },
      cancel: () => {
        stream.cancel();
      },
    };
  }
}
