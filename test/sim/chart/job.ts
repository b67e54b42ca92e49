/** The process of one Job, wired like src/tools/hooks/main.ts, with faults on its calls. */
import { Metadata, type ServiceError, status } from "@grpc/grpc-js";

import { exitCode, FatalError, MasterError } from "../../../src/common/base/errors.js";
import { createMetrics } from "../../../src/master/api/metrics.js";
import type { Random } from "../../../src/common/base/random.js";
import { isFinal, isFromMember, rejection } from "../../../src/cli/connection/call-failures.js";
import type { KubeResponse } from "../../../src/master/kubernetes/client/types.js";
import { MasterCalls } from "../../../src/tools/hooks/master-calls.js";
import type { ChangeDeps } from "../../../src/tools/hooks/master-changes.js";
import { MasterObjects, type Revision } from "../../../src/tools/hooks/master-objects.js";
import type { Client } from "../../../src/tools/hooks/masters.js";
import { Objects } from "../../../src/tools/hooks/objects.js";
import { createDirectService, type DirectCall } from "../../support/api/direct-service.js";
import { silentLogger } from "../../support/cluster/silent-logger.js";
import { addressOf } from "../kubernetes/master.js";
import { EventLoop } from "../event-loop.js";
import { between, chance } from "../seeded.js";
import type { Site } from "../site/site.js";
import type { ChartChecker, RejectionFacts } from "./chart-checker.js";
import { answer, type ObjectRequest } from "./object-api.js";
import type { Master, Workloads } from "./workloads.js";

/** Maximum time after which the last call of a killed Job arrives. */
export const inFlightMsMax = 2000;

export interface JobFaults {
  /** Probability that a call loses its request or its response. */
  lossRate: number;
  /** Masters that the Job cannot reach. */
  readonly unreachable: Set<Master>;
}

export interface JobDeps {
  readonly site: Site;
  readonly workloads: Workloads;
  readonly checker: ChartChecker;
  readonly faults: JobFaults;
}

interface Failure {
  readonly error: string;
  /**
   * The facts at the arrival of the Job's last call. The cluster can change right after that call,
   * for example if the move of an earlier Job ends. Undefined if no call has arrived.
   */
  readonly facts?: RejectionFacts | undefined;
}

export type Ending = "succeeded" | "killed" | Failure;

interface Call<T> {
  /** Undefined for a read. */
  readonly change: string | undefined;
  readonly timeoutMs: number;
  readonly deliver: () => Promise<T>;
  readonly timeoutError: () => Error;
}

const metrics = createMetrics();
const services = new WeakMap<object, DirectCall>();

export class Job {
  /** The Job is killed when it has sent this many changes. */
  changesLeftCount: number = Infinity;
  readonly #deps: JobDeps;
  readonly #revision: Revision;
  readonly #random: Random;
  readonly #loop: EventLoop;
  #lastChange = "";
  #facts: RejectionFacts | undefined;
  #onEnd: (ending: Ending) => void = () => undefined;

  constructor(revision: Revision, random: Random, deps: JobDeps) {
    this.#deps = deps;
    this.#revision = revision;
    this.#random = random;
    this.#loop = new EventLoop(deps.site.world, {
      random,
      faults: { rate: 1, wallOffsetMs: 0 },
      onTouched: () => undefined,
      onThrown: (thrown) => {
        this.#fail(thrown);
      },
    });
  }

  run(task: (deps: ChangeDeps) => Promise<void>): Promise<Ending> {
    const { site } = this.#deps;
    const kube = new Objects({
      call: (method, path, options) =>
        this.#callApi({ method, path, ...options }, options.timeoutMs),
    });
    const deps = {
      objects: new MasterObjects(kube, "default", this.#revision),
      calls: new MasterCalls((address) => this.#clientOf(address)),
      clock: this.#loop.clock,
      say: (line: string): void => {
        site.note(`the Job says: ${line}`);
        site.coverage.count(`Job: ${line.replace(/[:,.(].*| m-?\d.*| data-.*/s, "")}`);
      },
    };
    return new Promise((resolve) => {
      this.#onEnd = resolve;
      task(deps).then(this.#end.bind(this, "succeeded"), this.#fail.bind(this));
    });
  }

  kill(): void {
    this.#end("killed");
  }

  #fail(thrown: unknown): void {
    if (thrown instanceof FatalError || thrown instanceof MasterError)
      this.#end({ error: thrown.message, facts: this.#facts });
    else
      this.#deps.site.findings.add("process died", `the Job: ${String((thrown as Error).stack)}`);
  }

  #end(ending: Ending): void {
    if (this.#loop.hasEnded) return;
    this.#loop.end();
    this.#onEnd(ending);
  }

  #callApi(request: ObjectRequest, timeoutMs: number): Promise<KubeResponse> {
    const { site, workloads } = this.#deps;
    const timeoutError = (): Error => new MasterError("no_leader", "the API did not respond");
    const object = request.path.replace(/.*default\/|\?.*/g, "");
    const change = request.method === "GET" ? undefined : `${request.method} ${object}`;
    const deliver = (): Promise<KubeResponse> => {
      if (site.server.isDown) return Promise.reject(timeoutError());
      const body = answer(workloads, request);
      const times = { retryAfterMs: 0, dateMs: undefined };
      return Promise.resolve({
        status: body === undefined ? 404 : 200,
        body: body ?? {},
        ...times,
      });
    };
    return this.#send({ change, timeoutMs, deliver, timeoutError });
  }

  #clientOf(address: string): Client {
    const call = (method: string, request: object, timeoutMs: number): Promise<object> => {
      const { site, workloads, faults } = this.#deps;
      const startsMove = method === "MoveCluster" && "to" in request;
      site.findings.expect(
        !startsMove || this.#revision.mayMove,
        "auto",
        () => "mode auto starts a move",
      );
      const master = [...workloads.pods.keys()].find(({ place }) => addressOf(place) === address);
      // A connection ends with its process.
      const loop = master?.loop;
      const deliver = (): Promise<object> =>
        new Promise((resolve, reject) => {
          if (master !== undefined && faults.unreachable.has(master)) return;
          const service = master?.loop === loop ? this.#serviceOf(master) : undefined;
          const caller = { peerAddress: "10.2.0.1:40000", deadlineMs: timeoutMs };
          const { signal } = new AbortController();
          if (service === undefined) reject(networkError(status.UNAVAILABLE));
          else
            loop?.run(
              () => void service(method, request, { ...caller, signal }).then(resolve, reject),
            );
        });
      const change =
        method === "ListMembers" ? undefined : `${method} ${JSON.stringify(request)} at ${address}`;
      const timeoutError = (): Error => networkError(status.DEADLINE_EXCEEDED);
      return this.#send({ change, timeoutMs, deliver, timeoutError }).catch(throwAsClient);
    };
    return {
      read: call,
      change: (method, request, { budgetMs }) => call(method, request, budgetMs),
    } as Client;
  }

  #serviceOf(master: Master | undefined): DirectCall | undefined {
    const { member, moveAdmin, controller, loop } = master ?? {};
    if (!master || !member || !moveAdmin || !controller || !loop) return undefined;
    const service =
      services.get(member) ??
      createDirectService({
        controlPlane: member.controlPlane,
        clock: loop.clock,
        log: silentLogger,
        metrics,
        memberAdmin: member.admin,
        upgradeAdmin: member.upgrade,
        moveAdmin,
        nodeReports: controller,
        leaderQueries: controller.leader(),
        advertiseHost: "",
        release: String(this.#deps.workloads.pods.get(master)?.featureVersion),
        newId: () => "",
        memberStatus: () => ({
          isLeader: false,
          appliedIndex: 0,
          votersCount: 0,
          stateHash: "",
          isSuspect: false,
          waitsBecause: member.waitsBecause,
          selfCheck: undefined,
        }),
        forwardToLeader: () => Promise.reject(new Error("AdminService forwards no call")),
      });
    services.set(member, service);
    return service;
  }

  #send<T>({ change, timeoutMs, deliver, timeoutError }: Call<T>): Promise<T> {
    const { site, faults, checker } = this.#deps;
    const random = this.#random;
    return new Promise((resolve, reject) => {
      if (this.#loop.hasEnded) return;
      const isNew = change !== undefined && change !== this.#lastChange;
      // The polls of a move must not use up the count at once.
      if (isNew || (change !== undefined && chance(random, 0.1))) this.changesLeftCount -= 1;
      this.#lastChange = change ?? this.#lastChange;
      const isLast = this.changesLeftCount <= 0;
      const timer = this.#loop.clock.after(timeoutMs, () => {
        reject(timeoutError());
      });
      if (isLast) this.kill();
      if (chance(random, isLast ? 0.3 : faults.lossRate / 2)) return;
      if (isLast) site.coverage.count("Job killed with a call in flight");
      site.world.after(between(random, 0.5, isLast ? inFlightMsMax : 10), () => {
        if (isNew) site.note(`the Job's call arrives: ${change}`);
        this.#facts = checker.rejectionFacts();
        const result = deliver();
        if (change !== undefined) checker.check(`the Job's ${change}`);
        const respond = (): void => {
          if (chance(random, faults.lossRate / 2)) return;
          this.#loop.clock.after(between(random, 0.5, 10), () => {
            timer.cancel();
            resolve(result);
          });
        };
        result.then(respond, respond);
      });
    });
  }
}

function networkError(code: status): Error {
  return Object.assign(new Error(status[code]), { code, metadata: new Metadata() });
}

/** Converts the failure of a call as `MasterClient.read` does. */
function throwAsClient(thrown: unknown): never {
  const error = thrown as ServiceError;
  if (isFinal(error)) throw rejection(error.message);
  throw new FatalError(
    exitCode.temporary,
    error.message,
    isFromMember(error) ? { said: error.message } : {},
  );
}
