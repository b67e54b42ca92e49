/** Feeds a journal with the changes of the state, and compares the dashboard with the truth. */
import type { TimelineRow } from "../../../src/master/api/dashboard/responses.js";
import {
  timelinePage,
  type TimelineSelection,
} from "../../../src/master/api/dashboard/timeline.js";
import { EventJournal } from "../../../src/master/api/event-journal.js";
import { eventsOfDelta } from "../../../src/master/api/timeline/state-events.js";
import { runToEnd } from "../../../src/common/base/steps.js";
import type { StateDelta } from "../../../src/master/state/changes.js";
import type { ClusterState } from "../../../src/common/model/model.js";
import { keptAfterMs } from "../journal/journals.js";
import { describes, type Fact, StateFacts, textOf } from "../journal/state-facts.js";
import {
  allRows,
  checkChanges,
  checkMap,
  expectNewestFirst,
  requiredOfMap,
} from "./dashboard-map.js";
import type { World } from "./world.js";

export const requiredOfDashboard: readonly string[] = [
  ...requiredOfMap,
  "dashboard: several pages",
  ...["joined", "stopped", "restarted", "became offline", "became healthy"].map(
    (words) => `timeline: node ${words}`,
  ),
  ...["created", "deleted", "restored"].map((word) => `timeline: index was ${word}`),
];

const everything = { find: "", kind: undefined, nodeId: "", indexName: "", untilMs: Infinity };

export class DashboardChecker {
  readonly #world: World;
  readonly #journal = new EventJournal("system");
  readonly #facts = new StateFacts();
  readonly #required: Fact[] = [];
  #checkedCount = 0;
  #checkedState: ClusterState | undefined;

  constructor(world: World) {
    this.#world = world;
  }

  onDelta(delta: StateDelta): void {
    const { nowMs } = this.#world.cluster.plane.fixture;
    for (const event of eventsOfDelta(delta, nowMs)) this.#journal.add(event);
    this.#required.push(...this.#facts.add(delta, nowMs));
  }

  /** Checks the current state, and the timelines of the nodes and indices that have changed. */
  check(): void {
    const world = this.#world;
    if (world.state === this.#checkedState) return;
    this.#checkedState = world.state;
    checkMap(world);
    checkChanges(world);
    const facts = this.#required.slice(this.#checkedCount);
    this.#checkedCount = this.#required.length;
    for (const own of Map.groupBy(facts, ({ kind, subject }) => `${kind} ${subject}`).values()) {
      const [{ kind, subject }] = own as [Fact];
      const filter = kind === "node" ? { nodeId: subject } : { indexName: subject };
      this.#checkTimeline({ kind, ...filter }, own);
    }
    for (const { kind, words } of facts) world.coverage.count(`timeline: ${kind} ${words}`);
  }

  /** Reads all pages of the unfiltered timeline, which is too slow for each check. */
  finish(): void {
    this.check();
    this.#checkTimeline({}, this.#required);
  }

  #checkTimeline(filter: Partial<TimelineSelection>, facts: readonly Fact[]): void {
    const world = this.#world;
    const events = this.#journal.all();
    const rows = allRows<TimelineRow>(world, (from) =>
      runToEnd(timelinePage(world.state, events, { ...everything, ...filter, from })),
    );
    expectNewestFirst(
      world,
      rows.map(({ atMs }) => atMs),
    );
    const keptAfter = { node: keptAfterMs(events, "node"), index: keptAfterMs(events, "index") };
    const rowsAt = Map.groupBy(rows, ({ atMs }) => atMs);
    for (const fact of facts.filter(({ atMs, kind }) => atMs > keptAfter[kind])) {
      const count = rowsAt.get(fact.atMs)?.filter((row) => describes(row, fact)).length ?? 0;
      // Equal changes in the same millisecond may share a row.
      const countMax = this.#facts.at(fact).filter(({ words }) => words === fact.words).length;
      world.findings.expect(count >= 1 && count <= countMax, "timeline", () => {
        return `${String(count)} rows show ${textOf(fact)}`;
      });
    }
    for (const row of rows) {
      if (row.kind !== "node" || row.subject === "" || row.atMs <= keptAfter.node) continue;
      world.findings.expect(this.#facts.isTrue(row), "timeline", () => `false: ${textOf(row)}`);
    }
  }
}
