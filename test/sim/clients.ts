/**
 * Sends each request of the plan to a master, and passes the response to the checkers. If the
 * process of that master ends, the outcome of the request is unknown.
 */
import { MasterError } from "../../src/common/base/errors.js";
import type { ControlPlane } from "../../src/master/cluster/control-plane.js";
import { planeWithTimeouts, type PlaneWithTimeouts } from "../support/cluster/with-timeouts.js";
import { readRetryMs } from "../../src/master/cluster/limits.js";
import type { Command } from "../../src/master/state/commands.js";
import { withMappingSource } from "../../src/master/state/mappings/mapping-source.js";
import { indexCreate, keywordFields, tokenSet } from "../support/state/commands.js";
import { markSetting } from "./catalogue-checker.js";
import type { ClientChecker } from "./client-checker.js";
import type { Documents } from "./documents.js";
import type { SwarmConfig } from "./config.js";
import type { MasterPlace } from "./place.js";
import type { Request } from "./plan.js";
import { originOf, type Reference } from "./reference.js";
import type { Coverage } from "./violation.js";
import { SimWatch, type WatchChecker } from "./watch-checker.js";

export interface ClientsDeps {
  readonly config: Pick<SwarmConfig, "indicesCount" | "valueLengthMax">;
  readonly masters: readonly MasterPlace[];
  readonly checker: ClientChecker;
  readonly watchChecker: WatchChecker;
  readonly reference: Reference;
  readonly coverage: Coverage;
  readonly nowMs: () => number;
  readonly documents: Documents;
  /** Timeout of a write, by the number of its request. By default, the timeout of a read. */
  readonly writeBudgetMs?: (requestNo: number) => number;
}

const budgetMs = 8000;
/** Number of watches. They stay open between requests. */
const watchesCount = 3;

export class Clients {
  readonly #deps: ClientsDeps;
  readonly #watches: readonly SimWatch[];
  /** Place of the master that serves each open request. */
  readonly #open = new Map<number, number>();
  /** Reads and writes that have succeeded. */
  readonly #served = new Set<number>();

  constructor(deps: ClientsDeps) {
    this.#deps = deps;
    this.#watches = Array.from(
      { length: watchesCount },
      (_, at) => new SimWatch(deps.watchChecker, `watch ${String(at)}`),
    );
  }

  get openCount(): number {
    return this.#open.size + this.#deps.documents.openCount;
  }

  get watches(): readonly SimWatch[] {
    return this.#watches;
  }

  /** True while the request has no response. */
  isOpen(requestNo: number): boolean {
    return this.#open.has(requestNo);
  }

  /** True if the write or read has succeeded. */
  wasServed(requestNo: number): boolean {
    return this.#served.has(requestNo);
  }

  /** Resumes each watch that runs at none of these places at one of them. */
  keepWatching(places: readonly number[]): void {
    for (const [key, watch] of this.#watches.entries()) {
      const place = places[key % places.length];
      if (place === undefined || places.includes(watch.place)) continue;
      const master = this.#deps.masters[place];
      const plane = master?.member?.controlPlane;
      if (plane === undefined) continue;
      master?.loop?.run(() => {
        this.#watch({ key, amount: 1 }, place, plane);
      });
    }
  }

  send(request: Request): void {
    if (request.kind === "document") {
      this.#deps.documents.send(request);
      return;
    }
    const { masters, coverage } = this.#deps;
    const place = request.via % masters.length;
    const master = masters[place];
    const plane = master?.member?.controlPlane;
    if (master?.loop === undefined || plane === undefined) {
      coverage.count("request met nobody");
      return;
    }
    this.#open.set(request.no, place);
    const { clock } = master.loop;
    master.loop.run(() => {
      this.#serve(request, place, planeWithTimeouts(plane, clock));
    });
  }

  /** Forgets the requests and watches of a process that has ended. */
  onEnded(place: number): void {
    for (const [no, at] of this.#open) {
      if (at === place) this.#open.delete(no);
    }
    for (const watch of this.#watches) if (watch.place === place) watch.lost();
  }

  #serve(request: Request, place: number, plane: PlaneWithTimeouts): void {
    const { checker, coverage } = this.#deps;
    switch (request.kind) {
      case "get":
        this.#read(request, plane);
        return;
      case "local":
        this.#open.delete(request.no);
        checker.readLocally(plane.local());
        return;
      case "watch":
        this.#open.delete(request.no);
        this.#watch(request, place, plane);
        return;
      default: {
        const command = withMappingSource(plane.local().state, this.#commandOf(request));
        if ("mappingsOf" in command) coverage.count("mapping by reference");
        coverage.count(`asked: ${command.kind}`);
        this.#write(request, plane, command);
      }
    }
  }

  #read(request: Request, plane: PlaneWithTimeouts): void {
    const { checker, coverage, nowMs } = this.#deps;
    const begun = checker.invoke();
    const begunMs = nowMs();
    plane.read("linearizable", { budgetMs }).then(
      (view) => {
        if (!this.#open.delete(request.no)) return;
        this.#served.add(request.no);
        if (nowMs() - begunMs > 2 * readRetryMs) coverage.count("read retried");
        checker.read(begun, view);
      },
      () => {
        this.#open.delete(request.no);
        coverage.count("read failed");
      },
    );
  }

  #write(request: Request, plane: PlaneWithTimeouts, command: Command): void {
    const { checker, writeBudgetMs = () => budgetMs } = this.#deps;
    const begun = checker.invoke();
    const options = { budgetMs: writeBudgetMs(request.no), origin: originOf(request.no) };
    plane.propose(command, options).then(
      (proposed) => {
        if (!this.#open.delete(request.no)) return;
        this.#served.add(request.no);
        checker.wrote(request.no, begun, proposed);
      },
      (thrown: unknown) => {
        if (!this.#open.delete(request.no)) return;
        const { code, message } = MasterError.from(thrown);
        if (message.includes("snapshot")) this.#deps.coverage.count("outcome hidden by install");
        checker.failed(request.no, code);
      },
    );
  }

  #watch(
    { key, amount }: Pick<Request, "key" | "amount">,
    place: number,
    plane: Pick<ControlPlane, "watch" | "local">,
  ): void {
    const watch = this.#watches[key % watchesCount];
    if (watch === undefined) return;
    try {
      watch.resume(place, plane, amount < 0.5 ? undefined : 0);
    } catch (thrown) {
      const { code, message } = MasterError.from(thrown);
      this.#deps.watchChecker.refused(code, message);
      watch.lost();
    }
  }

  #commandOf({ kind, key, amount, value }: Request): Command {
    const name = `i${String(key % this.#deps.config.indicesCount)}`;
    // Only a write of several disk sectors can be torn.
    const { valueLengthMax } = this.#deps.config;
    const long = value.padEnd(Math.floor(amount * amount * valueLengthMax), "-");
    const custom = { [markSetting]: long };
    switch (kind) {
      case "delete":
        return { kind: "index.delete", name };
      case "settings":
        return { kind: "index.settings", name, patch: { custom } };
      case "guarded": {
        const known = this.#deps.reference.state.indices.get(name);
        const expected = { expectedVersion: known?.version ?? 1 };
        return { kind: "index.settings", name, patch: { custom }, ...expected };
      }
      case "clusterSettings":
        return clusterCommand(key, value, long);
      default:
        return {
          ...indexCreate(name, {
            numberOfShards: 1 + Math.floor(amount * 3),
            numberOfReplicas: Math.floor(amount * 10) % 3,
            delayedTimeoutMs: 500,
            tiering: { defaultTier: "", tierRules: {} },
            custom,
          }),
          mappings: keywordFields(valueLengthMax >= 4000 ? 6 : 0),
        };
    }
  }
}

/** Returns a change of the cluster settings, a token or a template. */
function clusterCommand(key: number, value: string, long: string): Command {
  const name = `c${String(key % 5)}`;
  switch (key % 3) {
    case 0: {
      // With the default of a day, no data node would ever delete an index.
      const keep = { "cluster.indices.keep_deleted_for": key % 2 === 0 ? "0" : "1s" };
      const expiry = key % 5 === 0 ? { expiresInMs: 2_000 } : {};
      // Never reached, but members must agree on the record that enforces it.
      const limit = key % 4 === 0 ? { "cluster.max_shards_per_node": "100000" } : {};
      const changes = { "cluster.sim": long, ...keep, ...limit };
      return { kind: "cluster.settings", changes, ...expiry };
    }
    case 1: {
      const digits = Buffer.from(value, "utf8").toString("hex").padEnd(64, "0");
      return tokenSet(name, "", { hash: digits.slice(0, 64) });
    }
    default: {
      const body = JSON.stringify({ template: { mappings: { _meta: { long } } } });
      return { kind: "template.set", template: "component", name, body, mustBeNew: false };
    }
  }
}
