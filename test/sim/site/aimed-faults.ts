/** Faults for the short windows of a protocol. Other parts draw them with a trigger. */
import type { Random } from "../../../src/common/base/random.js";
import type { Backend } from "../../../src/common/model/model.js";
import type { RequestFault } from "../../support/kubernetes/model-client.js";
import { between, chance, exponential, pick, streamOf } from "../seeded.js";
import { type ActivePart, drawStep, type Effect, once, type Part, type Step } from "./part.js";
import { RacingCopies } from "./racing-copies.js";
import type { WriteKind } from "./site-context.js";
import type { Site } from "./site.js";
import type { TriggerEvent } from "./triggers.js";

/** These steps change the request that has fired their trigger, so they must not be deferred. */
export const requestKinds: ReadonlySet<string> = new Set(["lateWrite", "lostAnswer"]);

const immediateKinds: ReadonlySet<string> = new Set(["freezePods", "deposeWriters"]);

export const aimedFaults: Part = {
  name: "aimed faults",
  required: ["aimed write late", "aimed answer lost", "disks stalled", "pods frozen"],
  draw: () => [],
  open,
};

/** Draws steps that wait for the same event. */
export function drawBurst(
  random: Random,
  atMs: number,
  { event, count }: { readonly event: TriggerEvent; readonly count: number },
  kinds: readonly string[],
): Omit<Step, "no">[] {
  return kinds.map((kind) => {
    const isImmediate = requestKinds.has(kind) || immediateKinds.has(kind) || chance(random, 0.5);
    const delayMs = isImmediate ? 0 : exponential(random, pick(random, [10, 300, 1500]));
    const lastsMs = between(random, 100, pick(random, [2000, 4000, 12_000]));
    return { ...drawStep(random, kind, atMs, lastsMs), trigger: { event, count, delayMs } };
  });
}

function open(site: Site): ActivePart {
  const { coverage, machines, pods, world } = site;
  const random = streamOf(site.seed, "aimed faults");
  const next: Record<Backend, RequestFault[]> = { raft: [], kubernetes: [] };
  let slowWriteMs = 0;
  let race: RacingCopies | undefined;
  const faultOfLeader = (kind: WriteKind): RequestFault => {
    if (race !== undefined) return race.faultOf(kind);
    const isSlow = slowWriteMs > 0 && chance(random, 0.6);
    return isSlow ? { lateMs: between(random, 0, slowWriteMs) } : {};
  };
  site.faultOfWrite = ({ side, name }, kind) => {
    const fault = next[side].shift() ?? (side === "raft" ? faultOfLeader(kind) : {});
    if (fault.lateMs !== undefined) {
      coverage.count("aimed write late");
      site.note(`a write of ${name} is ${fault.lateMs.toFixed(0)} ms late`);
    }
    if (fault.losesResponse === true) coverage.count("aimed answer lost");
    return fault;
  };
  const effects: Record<string, Effect> = {
    lateWrite: once(({ lastsMs }, cause) => next[cause?.side ?? "raft"].push({ lateMs: lastsMs })),
    lostAnswer: once((_, cause) => next[cause?.side ?? "raft"].push({ losesResponse: true })),
    slowWrites: ({ amount }) => {
      slowWriteMs = amount < 0.7 ? 2000 : 6000;
      return () => {
        slowWriteMs = 0;
      };
    },
    deposeWriters: () => {
      race = new RacingCopies(site, random);
      const write = (): void => {
        for (const pod of site.reachable("kubernetes").slice(0, 1)) site.clients.write(pod);
        timer = world.after(250, write);
      };
      let timer = world.after(0, write);
      return () => {
        race = undefined;
        timer.cancel();
      };
    },
    // A proposal times out after 5 s, and is committed later.
    stallDisks: once(({ amount }) => {
      const followers = machines.filter((one) => one !== site.raftLeader());
      const stallMs = 5200 + amount * 3000;
      const add = (extraMs: number): void => {
        for (const { diskConditions } of followers) diskConditions.extraMs += extraMs;
      };
      coverage.count("disks stalled");
      add(Math.round(stallMs));
      world.after(stallMs / 2, () => {
        add(-Math.round(stallMs));
      });
    }),
    freezePods: () => {
      const loops = pods.flatMap(({ loop }) => loop ?? []);
      if (loops.length > 0) coverage.count("pods frozen");
      for (const loop of loops) loop.pause();
      return () => {
        for (const loop of loops) loop.resume();
      };
    },
    transfers: () => {
      const transfer = (): void => {
        site.raftLeader()?.handOver();
        timer = world.after(exponential(random, 700), transfer);
      };
      let timer = world.after(0, transfer);
      return () => {
        timer.cancel();
      };
    },
    writeEverywhere: once(() => {
      for (const master of site.reachable()) site.clients.write(master, { isPatient: true });
    }),
  };
  const onCalm = (): void => {
    next.raft = [];
    next.kubernetes = [];
  };
  return { effects, onCalm };
}
