/**
 * OpenSearch's thread pools. Quidditch nodes have none, but monitoring tools expect them in
 * responses.
 */
import { staticNodeSettings } from "../../../state/opensearch/node-settings.js";

export interface ThreadPool {
  readonly type: "fixed" | "fixed_auto_queue_size" | "scaling";
  /** Number of threads, only in pools with a fixed size. */
  readonly size?: number;
  /** Minimum number of threads. Only scaling pools have `core`, `max` and `keep_alive`. */
  readonly core?: number;
  readonly max?: number;
  /** Time after which an idle thread ends. */
  readonly keep_alive?: string;
  /** -1 if it is unlimited. */
  readonly queue_size: number;
}

/**
 * Matches of pool name, setting and default. Responses list the pools in the order of these lines.
 * They are read directly, because `knownSetting` would parse all tables when a master starts.
 */
const defaults = [...staticNodeSettings.matchAll(/^ *thread_pool\.(\w+)\.(\w+) (.+)$/gm)];

/** All pools by name, with OpenSearch's default sizes for a machine with 2 processors. */
export const threadPools: Readonly<Record<string, ThreadPool>> = Object.fromEntries(
  [...Map.groupBy(defaults, ([, name = ""]) => name)].map(([name, lines]) => [
    name,
    poolOf(new Map(lines.map(([, , setting = "", value = ""]) => [setting, value]))),
  ]),
);

function poolOf(settings: ReadonlyMap<string, string>): ThreadPool {
  const countOf = (name: string): number => Number(settings.get(name));
  const keep_alive = settings.get("keep_alive");
  if (keep_alive === undefined) {
    const type = settings.has("auto_queue_frame_size") ? "fixed_auto_queue_size" : "fixed";
    return { type, size: countOf("size"), queue_size: countOf("queue_size") };
  }
  const [core, max] = [countOf("core"), countOf("max")];
  return { type: "scaling", core, max, keep_alive, queue_size: -1 };
}

/** True if OpenSearch measures how long tasks wait in this type of pool. */
export function hasWaitTime({ type }: ThreadPool): boolean {
  return type === "fixed_auto_queue_size";
}
