/** A master's real HTTP server on loopback, with the data nodes n1 and n2, but without Raft. */
import type { Admission } from "../../../src/master/api/admission.js";
import type { ServerDeps } from "../../../src/master/api/deps.js";
import { Writer } from "../../../src/master/api/operations/indices.js";
import { createHttpServer, type HttpServer } from "../../../src/master/api/http/server.js";
import { defaultHttpAccess, type HttpAccessOptions } from "../../../src/master/api/http/access.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { nodeRegister } from "../state/commands.js";
import { FakeControlPlane } from "../fake-control-plane.js";
import { testDeps } from "./grpc-harness.js";
import { VirtualClock } from "../virtual-clock.js";

export interface JsonResponse {
  readonly status: number;
  readonly json: unknown;
  readonly headers: Headers;
}

export class HttpHarness {
  readonly clock: VirtualClock = new VirtualClock();
  readonly controlPlane: FakeControlPlane = new FakeControlPlane(this.clock);
  readonly deps: ReturnType<typeof testDeps> = testDeps(this.controlPlane, this.clock);
  readonly #server: HttpServer;
  port = 0;

  /** By default, all callers are administrators. Pass `admission` to give them other roles. */
  constructor(
    access: HttpAccessOptions = defaultHttpAccess,
    admission?: Admission,
    overrides: Pick<ServerDeps, "memberAdmin" | "capacities"> = {},
  ) {
    const base = { ...this.deps, ...overrides, writer: new Writer({ ...this.deps, ...overrides }) };
    const deps = { ...base, admission: admission ?? this.deps.admission };
    this.#server = createHttpServer({ host: "127.0.0.1", port: 0, openness: access }, deps);
  }

  /** Listens, upgrades the cluster to `featureVersion` (0: no upgrade), and adds the nodes. */
  async start(featureVersion: number = featureVersionMax): Promise<void> {
    this.port = await this.#server.bind();
    this.controlPlane.accept({ kind: "cluster.upgrade", featureVersion });
    this.controlPlane.accept(nodeRegister("n1"));
    this.controlPlane.accept(nodeRegister("n2"));
  }

  /** Makes the node report a one-shard index that is on its disk, but not in the state. */
  reportDanglingIndex(indexName: string, nodeId: string): void {
    const indexUuid = `${indexName}-uuid`;
    const copy = { indexUuid, allocationId: "a", primaryTerm: 3, docsCount: 1 };
    this.deps.leaderQueries.copiesByNode.set(nodeId, {
      [`${indexName}/0`]: [{ ...copy, isPrimary: true, phase: "started", failure: "" }],
    });
    const dangling = [{ indexName, indexUuid, shard: 0 }];
    const { epoch } = this.controlPlane.leader();
    this.controlPlane.accept({ kind: "node.dangling", epoch, nodeId, dangling });
  }

  stop(): Promise<void> {
    return this.#server.stop(0);
  }

  /** Sends the body as JSON, and parses the response. `request` has the form `PUT /logs`. */
  async sendJson(
    request: string,
    body?: unknown,
    headers?: Record<string, string>,
  ): Promise<JsonResponse> {
    const bodyText = body === undefined ? undefined : JSON.stringify(body);
    const { text, ...response } = await this.send(request, bodyText, headers);
    return { ...response, json: text === "" ? undefined : JSON.parse(text) };
  }

  /** Sends the bytes of `body` unchanged, and returns the text of the response. */
  async send(
    request: string,
    body?: string | Uint8Array<ArrayBuffer>,
    headers?: Record<string, string>,
  ): Promise<{ readonly status: number; readonly text: string; readonly headers: Headers }> {
    const [method = "", path = ""] = request.split(" ");
    const response = await fetch(`http://127.0.0.1:${String(this.port)}${path}`, {
      method,
      headers: { "content-type": "application/json", ...headers },
      ...(body === undefined ? {} : { body }),
    });
    return { status: response.status, text: await response.text(), headers: response.headers };
  }
}
