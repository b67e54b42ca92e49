/** A mode with both kinds of masters is a list of parts. Each part adds faults and remedies. */
import type { Random } from "../../../src/common/base/random.js";
import type { Exit } from "../master.js";
import type { Fault } from "../plan.js";
import type { SiteConfig } from "./config.js";
import type { Recovery, Remedy } from "./recovery.js";
import type { SiteMaster } from "./site-master.js";
import type { Site } from "./site.js";
import type { Trigger } from "./triggers.js";

/** A fault or a command of an operator. With a trigger, it waits for that event from `atMs` on. */
export interface Step extends Fault<string> {
  readonly trigger?: Trigger;
}

export type Undo = () => void;

/**
 * Runs a step. The returned function is called after `lastsMs`, or when the faults end. `cause` is
 * the master that fired the trigger.
 */
export type Effect = (step: Step, cause: SiteMaster | undefined) => Undo | undefined;

/** A part during one run. */
export interface ActivePart {
  /** By kind of step. Each kind belongs to one part. */
  readonly effects: Readonly<Record<string, Effect>>;
  /** Called before the run, if this part starts the first masters. */
  readonly found?: () => Promise<void>;
  readonly remedies?: readonly Remedy[];
  /** True if the master may exit like this. Any exit that no part expects fails the run. */
  readonly expectsExit?: (master: SiteMaster, exit: Exit) => boolean;
  /** Called when the faults have ended, before all masters are started. */
  readonly onCalm?: () => void;
  /** More checks, once the cluster accepts writes again. */
  readonly finish?: (recovery: Recovery) => Promise<void>;
}

/** A sequence that other faults would nearly always disturb. */
export interface Drill {
  readonly name: string;
  readonly lastsMs: number;
  readonly suits: (config: SiteConfig) => boolean;
  readonly draw: (random: Random) => readonly Omit<Step, "no">[];
}

export interface Part {
  /** Selects the random numbers for `draw`. */
  readonly name: string;
  /** Events that a large batch must contain. */
  readonly required: readonly string[];
  readonly draw: (random: Random, config: SiteConfig) => readonly Omit<Step, "no">[];
  /** Each opens one of ten runs that suit it. The steps of all parts wait until its end. */
  readonly drills?: readonly Drill[];
  /** Called before any master starts. */
  readonly open: (site: Site) => ActivePart;
}

/** Draws a step. `who` is -1 in a third of the steps, which selects the leader. */
export function drawStep(
  random: Random,
  kind: string,
  atMs: number,
  lastsMs: number,
): Omit<Step, "no"> {
  const who = random.below(3) === 0 ? -1 : random.below(2 ** 30);
  return { kind, atMs, lastsMs, who, amount: random.uint32() / 2 ** 32 };
}

/** Turns an action that needs no undo into an effect. */
export function once(action: (step: Step, cause: SiteMaster | undefined) => void): Effect {
  return (step, cause) => {
    action(step, cause);
    return undefined;
  };
}
