/** A chaos run reports unexpected exits, but not exits that overlapping faults cause. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "vitest";

import { ChaosCluster } from "./cluster.js";
import type { Place, Places } from "./places.js";
import { eventually } from "../../support/processes.js";

/** Stops in good order, and takes a while for it. */
const obedient = `trap "sleep 0.3; exit 0" TERM; echo ready; while :; do sleep 0.02; done`;

let directory: string;
let place: Place;
let cluster: ChaosCluster;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "chaos-cluster-"));
  place = { number: 1, namespace: "none", address: "127.0.0.1", disk: join(directory, "disk") };
  mkdirSync(place.disk);
  const places: Pick<Places, "all" | "inside" | "wasFull"> = {
    all: [place],
    inside: () => ({ program: "/bin/sh", args: ["-c", obedient] }),
    wasFull: () => false,
  };
  cluster = new ChaosCluster(places as Places, directory);
});

afterEach(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true });
});

it("the chaos test waits for a stopping master to exit cleanly before it discards that master", async () => {
  const member = cluster.join(place);
  await eventually("it runs", () => member.process.log().includes("ready") || undefined);
  const stopped = cluster.takeDown(member, "SIGTERM");
  await cluster.discard(member);
  expect(await stopped).toEqual({ code: 0, signal: null });
  expect(cluster.findings).toEqual([]);
});

it("the chaos test reports a master's unexpected exit as a problem", async () => {
  const member = cluster.join(place);
  await eventually("it runs", () => member.process.log().includes("ready") || undefined);
  member.process.signal("SIGTERM");
  const [found] = await eventually("it is found", () =>
    cluster.findings.length > 0 ? cluster.findings : undefined,
  );
  expect(found).toContain("m1 ended with code 0");
});
