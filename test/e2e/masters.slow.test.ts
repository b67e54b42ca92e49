/**
 * Three real masters: leadership during a shutdown, how a cluster forms, and which requests succeed
 * without a quorum.
 */
import { execFile } from "node:child_process";
import { afterEach, describe, expect, it } from "vitest";

import { status } from "@grpc/grpc-js";

import { runAdmin } from "../support/admin-program.js";
import {
  client,
  closeMasters,
  waitUntilConverged,
  waitForLeader,
  prepareMasters,
} from "../support/masters.js";
import { eventually, masterProgram } from "../support/processes.js";

afterEach(closeMasters);

/** The status a call fails with; 0 when it succeeds. */
function codeOf(call: Promise<unknown>): Promise<number> {
  return call.then(
    () => 0,
    (error: unknown) => (error as { code: number }).code,
  );
}

describe("a graceful stop of the leader", () => {
  it("transfers leadership without an error for clients of other members", async () => {
    const made = await prepareMasters();
    made.startAll();
    const leader = await waitForLeader(made);
    const others = [0, 1, 2].filter((i) => i !== leader);
    const failures: unknown[] = [];
    let written = 0;
    let stop = false;
    const writers = others.map(async (i) => {
      for (let n = 0; !stop; n += 1) {
        await client(i)
          .createIndex(`from-${String(i)}-${String(n)}`)
          .then(
            () => (written += 1),
            (error: unknown) => failures.push(error),
          );
      }
    });
    await eventually("writes flow", () => (written > 50 ? true : undefined));
    const exit = await made.master(leader).stop();
    const atStop = written;
    await eventually("writes go on", () => (written > atStop + 50 ? true : undefined));
    stop = true;
    await Promise.all(writers);
    expect(exit).toEqual({ code: 0, signal: null });
    expect(failures).toEqual([]);
    expect(made.master(leader).log()).not.toContain("stop-overdue");
    // Nothing failed, so no log line may suggest a failure.
    const lines = made.masters.flatMap((master) => master.log().split("\n"));
    const alarms = /"peer-refused-hello"|"level":"warn".*"peer-disconnected"|"level":"error"/;
    expect(lines.filter((line) => alarms.test(line))).toEqual([]);
  });
});

describe("cluster formation", () => {
  it("gives a single cluster if the masters start one after the other", async () => {
    const made = await prepareMasters();
    made.master(0).start();
    const listening = await eventually("the first listens", () =>
      made.master(0).log().includes("formation-waiting") ? true : undefined,
    );
    expect(listening).toBe(true);
    const waiting = client(0).createIndex("early", { timeoutMs: 20_000 });
    await eventually("the first waits", () =>
      made.master(0).log().includes("formation-waiting") ? true : undefined,
    );
    made.master(1).start();
    await eventually("the second waits", () =>
      made.master(1).log().includes("formation-waiting") ? true : undefined,
    );
    made.master(2).start();
    await waitForLeader(made);
    const statuses = await waitUntilConverged(made, [0, 1, 2]);
    expect(new Set(statuses.map((one) => one.clusterUuid)).size).toBe(1);
    // The call that came before there was a cluster waited for it, or ended with the one status
    // that existing clients repeat.
    await waiting.catch((error: unknown) => {
      expect((error as { code: number }).code).toBe(status.FAILED_PRECONDITION);
    });
  });

  it("lets a master shut down cleanly while it waits for its peers", async () => {
    const made = await prepareMasters();
    const waiting = [made.master(0), made.master(1)];
    for (const master of waiting) {
      master.start();
      await eventually("it waits for the others", () =>
        master.log().includes("formation-waiting") ? true : undefined,
      );
    }
    for (const master of waiting) {
      expect(await master.stop()).toEqual({ code: 0, signal: null });
      expect(master.log()).not.toContain('"level":"fatal"');
    }
  });
});

describe("a cluster without a quorum", () => {
  it("is reported as unhealthy, with the reason, by the 'health' command", async () => {
    const made = await prepareMasters();
    const { httpPort } = made.config(0);
    const ask = (): Promise<{ readonly code: number; readonly said: string }> =>
      new Promise((resolve) => {
        const args = ["health", "--http-addr", `127.0.0.1:${String(httpPort)}`];
        execFile(masterProgram, args, (error, stdout) => {
          resolve({ code: error === null ? 0 : Number(error.code), said: stdout });
        });
      });
    const says = (words: string): Promise<number> =>
      eventually(`health says: ${words}`, async () => {
        const { code, said } = await ask();
        return said.includes(words) ? code : undefined;
      });
    made.master(0).start();
    expect(await says("no leader is known")).toBe(1);
    const reason = "this member is in no cluster yet: no response from ";
    expect(await says(reason)).toBe(1);
    const listed = await runAdmin("member", "list", "--endpoint", made.grpcAddress(0));
    expect([listed.code, listed.stderr]).toEqual([75, expect.stringContaining(reason)]);
    made.master(1).start();
    made.master(2).start();
    expect(await says("ready\n")).toBe(0);
  });

  it("serves stale reads, but no linearizable reads or writes", async () => {
    const made = await prepareMasters();
    made.startAll();
    const leader = await waitForLeader(made);
    await client(leader).createIndex("seen");
    await waitUntilConverged(made, [0, 1, 2]);
    const [last, ...stopped] = [0, 1, 2].sort((a) => (a === leader ? 1 : -1));
    if (last === undefined) throw new Error("three members");
    for (const i of stopped) await made.master(i).kill();
    const answer = await client(last).state(undefined, 9000);
    expect(answer.stale).toBe(true);
    expect(answer.indices.map((index) => index.index_name)).toEqual(["seen"]);
    const refused = [status.FAILED_PRECONDITION, status.DEADLINE_EXCEEDED];
    const read = client(last).state("CONSISTENCY_LINEARIZABLE", 3000);
    expect(refused).toContain(await codeOf(read));
    const write = client(last).createIndex("unseen", { timeoutMs: 3000 });
    expect([...refused, status.UNAVAILABLE]).toContain(await codeOf(write));
    expect((await client(last).state("CONSISTENCY_LOCAL")).indices).toHaveLength(1);
  });
});
