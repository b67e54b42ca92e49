/** A fake master's gRPC API. Records the calls of data nodes, and replies as a test specifies. */
import { EventEmitter, once } from "node:events";

import { promisify } from "node:util";
import {
  Server,
  ServerCredentials,
  type status,
  type UntypedServiceImplementation,
  type handleUnaryCall,
} from "@grpc/grpc-js";

import type { NodeHeartbeatRequest__Output } from "../../../src/common/generated/quidditch/master/NodeHeartbeatRequest.js";
import type { NodeStats__Output } from "../../../src/common/generated/quidditch/master/NodeStats.js";
import type { RegisterNodeRequest__Output } from "../../../src/common/generated/quidditch/master/RegisterNodeRequest.js";
import type { ReportShardFailedRequest__Output } from "../../../src/common/generated/quidditch/master/ReportShardFailedRequest.js";
import type { ReportShardStartedRequest__Output } from "../../../src/common/generated/quidditch/master/ReportShardStartedRequest.js";
import type { UnregisterNodeRequest__Output } from "../../../src/common/generated/quidditch/master/UnregisterNodeRequest.js";
import { wire } from "../../../src/common/net/protocol/load.js";

/** A reply with `acknowledged: true`, one with `acknowledged: false`, or a gRPC error status. */
export type FakeResponse = "ok" | "not-acknowledged" | status;

export class FakeMaster {
  readonly registrations: RegisterNodeRequest__Output[] = [];
  readonly heartbeatNodeIds: string[] = [];
  readonly heartbeatStats: (NodeStats__Output | null)[] = [];
  readonly unregistrations: UnregisterNodeRequest__Output[] = [];
  /** Reports of started and of failed shard copies. */
  readonly started: ReportShardStartedRequest__Output[] = [];
  readonly failed: ReportShardFailedRequest__Output[] = [];
  /** Response to each kind of call. Tests can change them. `UnregisterNode` always succeeds. */
  responses = {
    register: "ok" as FakeResponse,
    heartbeat: "ok" as FakeResponse,
    started: "ok" as FakeResponse,
    failed: "ok" as FakeResponse,
  };
  readonly #events = new EventEmitter();
  #server: Server | undefined;
  #port = 0; // 0 until the first `start`, so that the system chooses a port.

  /** Listens on a free loopback port. After `stop`, listens on the same port again. */
  async start(): Promise<void> {
    const server = new Server();
    server.addService(wire.MasterService.service, this.#handlers());
    const bind = promisify(server.bindAsync.bind(server));
    this.#port = await bind(this.address, ServerCredentials.createInsecure());
    this.#server = server;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  stop(): void {
    this.#server?.forceShutdown();
    this.#server = undefined;
  }

  get unregisteredNodeIds(): string[] {
    return this.unregistrations.map((request) => request.node_id);
  }

  /** Returns the process UUID in the node's latest registration. It changes with each restart. */
  processUuidOf(nodeId: string): string | undefined {
    return this.registrations.findLast((request) => request.node_id === nodeId)?.process_uuid;
  }

  /** Resolves when `condition` is true. Checks the condition after each incoming call. */
  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await once(this.#events, "call");
  }

  #handlers(): UntypedServiceImplementation {
    const { registrations, unregistrations, started, failed } = this;
    const recordHeartbeat = ({ node_id, stats }: NodeHeartbeatRequest__Output): void => {
      this.heartbeatNodeIds.push(node_id);
      this.heartbeatStats.push(stats);
    };
    return {
      RegisterNode: this.#handler("register", registrations.push.bind(registrations)),
      NodeHeartbeat: this.#handler("heartbeat", recordHeartbeat),
      UnregisterNode: this.#handler(undefined, unregistrations.push.bind(unregistrations)),
      ReportShardStarted: this.#handler("started", started.push.bind(started)),
      ReportShardFailed: this.#handler("failed", failed.push.bind(failed)),
    };
  }

  /** Records each request, and replies with `responses[key]`, or "ok" if `key` is undefined. */
  #handler<Request>(
    key: keyof FakeMaster["responses"] | undefined,
    record: (request: Request) => void,
  ): handleUnaryCall<Request, object> {
    return ({ request }, reply) => {
      record(request);
      const response = key === undefined ? "ok" : this.responses[key];
      const isErrorStatus = typeof response === "number";
      if (isErrorStatus) reply({ code: response, details: "as the test says" });
      else reply(null, { acknowledged: response === "ok", cluster_version: 1 });
      this.#events.emit("call");
    };
  }
}
