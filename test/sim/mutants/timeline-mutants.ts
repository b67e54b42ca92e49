/** Bugs of the journal of events, the timeline and the map. */
import type { Mutant } from "./mutant.js";

export const timelineMutants: readonly Mutant[] = [
  {
    name: "journal-copies-nothing",
    file: "master/api/timeline/recorder.ts",
    find: "    this.#copyFromPeers(view);\n",
    replace: "",
    foundBy: "complete journals",
    seedsMax: 10,
  },
  {
    name: "journal-claims-skipped-versions",
    file: "master/api/timeline/recorder.ts",
    find: "previous === until ? after : previous",
    replace: "0",
    foundBy: "complete journals",
    seedsMax: 40,
  },
  {
    name: "journal-uses-the-local-time",
    file: "master/api/timeline/recorder.ts",
    find: "delta.atMs ?? controlPlane.nowMs()",
    replace: "controlPlane.nowMs()",
    foundBy: "true events",
    seedsMax: 10,
  },
  {
    name: "journal-keeps-duplicates",
    file: "master/api/event-journal.ts",
    find: "    if (order === 0) return undefined;\n",
    replace: "",
    foundBy: "events once",
    seedsMax: 10,
  },
  {
    name: "timeline-repeats-the-records",
    mode: "system",
    file: "master/api/dashboard/timeline.ts",
    find: "if (!recorded.has(keyOf(event))) ",
    replace: "",
    foundBy: "timeline",
    seedsMax: 10,
  },
  {
    name: "zone-of-offline-nodes-is-not-lost",
    mode: "system",
    file: "master/api/dashboard/zone-map.ts",
    find: "new Set(rows.filter(isDown)",
    replace: 'new Set(rows.filter(({ status }) => status === "stopped")',
    foundBy: "dashboard: the lost zones",
    seedsMax: 40,
  },
];
