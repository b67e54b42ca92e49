/**
 * The configuration of a running master. After a reload, the settings with `isReloaded` change at
 * once. The others need a restart.
 */
import { assert } from "../base/assert.js";
import type { ConfigWarning, Invocation, MasterConfig } from "./model.js";
import { labelOf } from "./setting.js";
import { topics } from "./settings.js";

export type ServeInvocation = Extract<Invocation, { kind: "serve" }>;

export interface Reloaded {
  readonly changed: readonly string[];
  readonly needRestart: readonly string[];
  /** Warnings that the previous configuration did not have. */
  readonly warnings: readonly ConfigWarning[];
}

/** `#applyReloadable` must copy the values of these keys. */
const reloadableKeys: ReadonlySet<string> = new Set(
  topics.flatMap(({ settings }) => settings.filter(({ isReloaded }) => isReloaded).map(labelOf)),
);

export class RunningConfig {
  readonly #load: () => Invocation;
  #config: MasterConfig;
  #warnings: readonly ConfigWarning[];
  readonly #activeValues: Map<string, string>;

  constructor(started: ServeInvocation, load: () => Invocation) {
    this.#load = load;
    this.#config = started.config;
    this.#warnings = started.warnings;
    this.#activeValues = new Map(started.settings.map(({ key, value }) => [key, value]));
  }

  get config(): MasterConfig {
    return this.#config;
  }

  /** @throws FatalError if the new configuration is wrong. Nothing changes then. */
  reload(): Reloaded {
    const next = this.#load();
    assert(next.kind === "serve", "a reload parses the same command line as the start");
    const differing = next.settings.filter(
      ({ key, value }) => this.#activeValues.get(key) !== value,
    );
    const present = new Set(next.settings.map(({ key }) => key));
    const removedKeys = [...this.#activeValues.keys()].filter((key) => !present.has(key));
    const changed = differing.filter(({ key }) => reloadableKeys.has(key));
    const known = new Set(this.#warnings.map(({ origin, text }) => `${origin} ${text}`));
    const warnings = next.warnings.filter(({ origin, text }) => !known.has(`${origin} ${text}`));
    for (const { key, value } of changed) this.#activeValues.set(key, value);
    this.#applyReloadable(next.config);
    this.#warnings = next.warnings;
    return {
      changed: changed.map(({ key, value }) => `${key}: ${value}`),
      needRestart: [...differing.map(({ key }) => key), ...removedKeys].filter(
        (key) => !reloadableKeys.has(key),
      ),
      warnings,
    };
  }

  #applyReloadable({ logLevel, diskLowBytes, raft }: MasterConfig): void {
    const { snapshotEntriesCount, snapshotSizeBytes } = raft;
    this.#config = {
      ...this.#config,
      logLevel,
      diskLowBytes,
      raft: { ...this.#config.raft, snapshotEntriesCount, snapshotSizeBytes },
    };
  }
}
