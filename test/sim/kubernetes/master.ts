/**
 * One simulated master in Kubernetes mode, whose processes run the real member, controller and API.
 * It has no disk: all its data is on the API server.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterError } from "../../../src/common/base/errors.js";
import type { LogFields, Logger } from "../../../src/common/base/log.js";
import type { Controller } from "../../../src/master/leader/controller.js";
import type { DataNodeClient } from "../../../src/master/leader/requests/data-node-calls.js";
import {
  KubernetesMember,
  type KubernetesMemberOptions,
} from "../../../src/master/kubernetes/log/kubernetes-member.js";
import { nameCluster } from "../../../src/master/cluster/name-cluster.js";
import { handOverWaitMs } from "../../../src/master/cluster/limits.js";
import type { KubeApi } from "../../../src/master/kubernetes/client/types.js";
import type { ModelClient } from "../../support/kubernetes/model-client.js";
import type { ModelServer } from "../../support/kubernetes/model-server.js";
import { assertValidLogCall } from "../../support/log-lines.js";
import type { DirectCall } from "../../support/api/direct-service.js";
import { EventLoop, type ClockFaults } from "../event-loop.js";
import type { MasterPlace } from "../place.js";
import type { Routes } from "../routes.js";
import { drawText, streamOf } from "../seeded.js";
import { answerCall, openServices } from "../services.js";
import type { Coverage, Findings } from "../violation.js";
import type { World } from "../world.js";
import type { KubernetesSwarmConfig } from "./config.js";
import { connect } from "./connect.js";

export interface KubernetesMasterDeps {
  readonly seed: number;
  readonly config: Pick<KubernetesSwarmConfig, "ringSize" | "latencyMinMs" | "latencyMeanMs">;
  readonly world: World;
  readonly server: ModelServer;
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly routes: Routes;
  readonly dialDataNode: (place: number, loop: EventLoop, address: string) => DataNodeClient;
  /** Called when a process at this place runs a callback. */
  readonly onTouched: (place: number) => void;
  readonly onEnded: (place: number) => void;
}

export type LogLevel = "info" | "warn" | "error";

const transferWaitMs = 5000;

interface Process {
  readonly loop: EventLoop;
  readonly client: ModelClient;
  member: KubernetesMember | undefined;
  controller: Controller | undefined;
  service: DirectCall | undefined;
}

export class KubernetesMaster implements MasterPlace {
  readonly place: number;
  readonly clockFaults: ClockFaults;
  readonly #deps: KubernetesMasterDeps;
  readonly #grpcAddress: string;
  #process: Process | undefined;
  #startsCount = 0;
  /** If true, no process is started automatically. */
  #isOff = false;

  constructor(place: number, clockFaults: ClockFaults, deps: KubernetesMasterDeps) {
    this.place = place;
    this.clockFaults = clockFaults;
    this.#deps = deps;
    this.#grpcAddress = addressOf(place);
    deps.routes.add(this.#grpcAddress, {
      place,
      loop: () => (this.#process?.service !== undefined && this.isRouted() ? this.loop : undefined),
      answer: (call, from) => {
        const service = assertDefined(this.#process?.service, "only a running master answers");
        return answerCall(service, call, from);
      },
    });
  }

  get isUp(): boolean {
    return this.#process !== undefined;
  }

  get member(): KubernetesMember | undefined {
    return this.#process?.member;
  }

  get controller(): Controller | undefined {
    return this.#process?.controller;
  }

  get loop(): EventLoop | undefined {
    return this.#process?.loop;
  }

  /** The connection of the current process to the API server. */
  get client(): ModelClient | undefined {
    return this.#process?.client;
  }

  /** Starts a process unless one runs. */
  start(): void {
    this.#isOff = false;
    if (this.#process !== undefined) return;
    const { seed, world, coverage } = this.#deps;
    this.#startsCount += 1;
    const name = `k${String(this.place)}/${String(this.#startsCount)}`;
    const loop = new EventLoop(world, {
      random: streamOf(seed, `${name}/timers`),
      faults: this.clockFaults,
      onTouched: () => {
        this.#deps.onTouched(this.place);
      },
      onThrown: (thrown) => {
        this.#onFatal(process, thrown);
      },
    });
    const client = connect(loop, name, this.#deps);
    const process: Process = {
      loop,
      client,
      member: undefined,
      controller: undefined,
      service: undefined,
    };
    this.#process = process;
    coverage.count("master started");
    loop.soon(() => {
      this.#run(process, name).catch((thrown: unknown) => {
        this.#onFatal(process, thrown);
      });
    });
  }

  /** Ends the process without a shutdown. Requests in flight may still arrive. */
  crash(): void {
    this.#isOff = true;
    if (this.#process !== undefined) this.#end(this.#process);
  }

  /** Shuts down gracefully, as on SIGTERM. */
  stop(): void {
    const process = this.#process;
    const member = process?.member;
    if (process === undefined || member === undefined) return;
    this.#isOff = true;
    process.loop.run(() => {
      this.#stop(process, member).catch((thrown: unknown) => {
        this.#onFatal(process, thrown);
      });
    });
  }

  /** Requests a transfer of the leadership to any other master. */
  transfer(): void {
    const { coverage, findings } = this.#deps;
    const { loop, member } = this.#process ?? {};
    loop?.run(() => {
      const options = { deadlineMs: loop.clock.monotonicMs() + transferWaitMs };
      member?.admin.administer({ kind: "transfer", memberId: 0 }, options).then(
        () => {
          coverage.count("transfer done");
        },
        (thrown: unknown) => {
          const { code } = MasterError.from(thrown);
          coverage.count(`transfer failed: ${code}`);
          if (code === "internal") findings.add("process died", String(thrown));
        },
      );
    });
  }

  /** Returns options that replace or complete those of a new member. */
  protected moreOptions(): Partial<KubernetesMemberOptions> {
    return {};
  }

  /** Returns the API that a new member uses. */
  protected apiOf(client: ModelClient, _loop: EventLoop): KubeApi {
    return client;
  }

  /** True if calls of data nodes reach this master. */
  protected isRouted(): boolean {
    return true;
  }

  /** True if the process may exit with this error. It then stays down. */
  protected expectsExit(_thrown: unknown): boolean {
    return false;
  }

  /** No fault deletes or changes a stored object, so a master must never log an error. */
  protected checkLog(level: LogLevel, { event }: LogFields, text: string): void {
    if (level !== "error") return;
    this.#deps.findings.add("trust", `m${String(this.place)}: ${event}: ${text}`);
  }

  async #run(process: Process, name: string): Promise<void> {
    const { seed, config, routes, dialDataNode } = this.#deps;
    const { loop, client } = process;
    const random = streamOf(seed, name);
    const log = this.#logger();
    const newUuid = (): string => drawText(random, 22);
    const member = new KubernetesMember(
      {
        namespace: "default",
        cluster: "sim",
        nodeId: `m${String(this.place)}`,
        grpcAddress: this.#grpcAddress,
        httpAddress: "",
        release: "sim",
        clusterUuid: undefined,
        ringSize: config.ringSize,
        ...this.moreOptions(),
      },
      {
        kube: this.apiOf(client, loop),
        clock: loop.clock,
        random,
        logger: log,
        soon: loop.soon,
        newUuid,
        newId: () => random.uint32() * 1024 + random.below(1024) + 1,
        newClusterUuid: () => `cluster-${newUuid()}`,
        onFatal: (error) => {
          this.#onFatal(process, error);
        },
      },
    );
    process.member = member;
    const { controlPlane } = member;
    const { controller, service } = openServices({
      place: this.place,
      loop,
      random,
      log,
      controlPlane,
      routes,
      dialDataNode,
      grpcAddress: this.#grpcAddress,
      electionTimeoutMs: 1000,
    });
    process.controller = controller;
    process.service = service;
    nameCluster(controlPlane, {
      clusterName: "sim",
      clusterUuid: () => member.clusterUuid,
      log,
      clock: loop.clock,
      featureVersion: () => member.foundingFeatureVersion,
    });
    await member.listen();
    await member.join();
    this.#deps.coverage.count("master joined");
  }

  async #stop(process: Process, member: KubernetesMember): Promise<void> {
    await member.handOver(handOverWaitMs);
    process.controller?.close();
    await member.close();
    this.#deps.coverage.count("master stopped in good order");
    if (!process.loop.hasEnded) this.#end(process);
  }

  #end(process: Process): void {
    if (process.loop.hasEnded) return;
    process.loop.end();
    process.client.close();
    this.#process = undefined;
    this.#deps.onEnded(this.place);
    // `start` was called during the shutdown.
    if (!this.#isOff) this.start();
  }

  #onFatal(process: Process, thrown: unknown): void {
    if (process.loop.hasEnded) return;
    const text = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
    if (this.expectsExit(thrown)) this.#isOff = true;
    else this.#deps.findings.add("process died", `m${String(this.place)}: ${text}`);
    this.#end(process);
  }

  #logger(): Logger {
    const { coverage, world } = this.#deps;
    const noteAt =
      (level: LogLevel) =>
      (fields: LogFields, text: string): void => {
        assertValidLogCall(fields, text);
        world.trace.addText(fields.event);
        coverage.count(`log: ${fields.event}`);
        this.checkLog(level, fields, text);
      };
    const logger: Logger = {
      warn: noteAt("warn"),
      info: noteAt("info"),
      debug: assertValidLogCall,
      error: noteAt("error"),
      child: () => logger,
    };
    return logger;
  }
}

/** host:port of a master's API. */
export function addressOf(place: number): string {
  return `10.0.0.${String(place + 1)}:9301`;
}
