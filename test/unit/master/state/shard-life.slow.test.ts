/**
 * The expected result of every event in every situation of a shard. Each line has an event, then
 * the copies, the in-sync nodes, the term, the superseded copies and the new history entries. A
 * copy is written as its slot, role (P primary, r replica), state and node. The states are U
 * (unassigned), I (initializing), T (relocation target), * (started) and R (relocating).
 */
import { describe, expect, it } from "vitest";
import { describeTransitions, situations } from "../../../support/state/shard-transitions.js";

const life: Readonly<Record<string, string>> = {
  created: `
initial: 0PU[index_created] 1rU[index_created] | in-sync none | term 0 | superseded none
assign 0: 0PI[empty]n4 1rU[index_created] | in-sync none | term 1 | superseded none | assigned >n4
force empty primary: 0PI[empty]n3 1rU[index_created] | in-sync none | term 1 | superseded none |
    empty_primary >n3
set 0 replicas: 0PU[index_created] | in-sync none | term 0 | superseded none | no history
set 2 replicas: 0PU[index_created] 1rU[index_created] 2rU[replica_added] | in-sync none | term 0 |
    superseded none | no history
delete: index deleted, holders none | no history
nothing: n1 goes offline, n2 goes offline, n3 goes offline, n3 unregisters, close
wrong_state: assign 1, cancel 0, cancel 1, resume 0, resume 1, move 0, move 1, swap 0, swap 1,
    write fails on 0, write fails on 1, write fails on 2, force stale primary
shard_not_found: assign 2, start 0, start 1, start 2, cancel 2, resume 2, move 2, swap 2, fail 0,
    fail 1, fail 2, copy missing 0, copy missing 1, copy missing 2
`,
  "primary initializing": `
initial: 0PI[empty]n1 1rU[index_created] | in-sync none | term 1 | superseded none
n1 goes offline: 0PU[node_left]n1 1rU[index_created] | in-sync none | term 1 | superseded none |
    lost n1>
start 0: 0P*n1 1rU[index_created] | in-sync n1 | term 1 | superseded none | no history
cancel 0: 0PU[allocation_cancelled]n1 1rU[index_created] | in-sync none | term 1 | superseded none
    | cancelled n1>
fail 0: 0PU[allocation_failed x1]n1 1rU[index_created] | in-sync none | term 1 | superseded none |
    failed n1>
set 0 replicas: 0PI[empty]n1 | in-sync none | term 1 | superseded none | no history
set 2 replicas: 0PI[empty]n1 1rU[index_created] 2rU[replica_added] | in-sync none | term 1 |
    superseded none | no history
delete: index deleted, holders n1 | no history
nothing: n2 goes offline, n3 goes offline, n3 unregisters, close
wrong_state: assign 0, assign 1, cancel 1, resume 0, resume 1, move 0, move 1, swap 0, swap 1,
    copy missing 0, write fails on 0, write fails on 1, write fails on 2, force stale primary,
    force empty primary
shard_not_found: assign 2, start 1, start 2, cancel 2, resume 2, move 2, swap 2, fail 1, fail 2,
    copy missing 1, copy missing 2
`,
  "replica initializing": `
initial: 0P*n1 1rI[peer]n2 | in-sync n1 | term 1 | superseded none
n1 goes offline: 0PU[node_left]n1 1rI[peer]n2 | in-sync n1 | term 1 | superseded none | lost n1>
n2 goes offline: 0P*n1 1rU[node_left]n2 | in-sync n1 | term 1 | superseded none | lost n2>
start 1: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded none | no history
cancel 1: 0P*n1 1rU[allocation_cancelled]n2 | in-sync n1 | term 1 | superseded none | cancelled
    n2>
move 0: 0PRn1 1rI[peer]n2 2rTn4 | in-sync n1 | term 1 | superseded none | relocating n1>n4
fail 1: 0P*n1 1rU[allocation_failed x1]n2 | in-sync n1 | term 1 | superseded none | failed n2>
copy missing 0: 0PU[copy_missing]n1 1rI[peer]n2 | in-sync n1 | term 1 | superseded none | lost n1>
write fails on 1: 0P*n1 1rU[primary_failed x1]n2 | in-sync n1 | term 1 | superseded none | failed
    n2>
set 0 replicas: 0P*n1 | in-sync n1 | term 1 | superseded n2 | removed n2>
set 2 replicas: 0P*n1 1rI[peer]n2 2rU[replica_added] | in-sync n1 | term 1 | superseded none | no
    history
delete: index deleted, holders n1 n2 | no history
nothing: n3 goes offline, n3 unregisters, start 0, write fails on 2, close
wrong_state: assign 0, assign 1, cancel 0, resume 0, resume 1, move 1, swap 0, swap 1, fail 0,
    copy missing 1, write fails on 0, force stale primary, force empty primary
shard_not_found: assign 2, start 2, cancel 2, resume 2, move 2, swap 2, fail 2, copy missing 2
`,
  started: `
initial: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded none
n1 goes offline: 0rU[node_left]n1 1P*n2 | in-sync n2 | term 2 | superseded none | lost n1>,
    promoted n1>n2
n2 goes offline: 0P*n1 1rU[node_left]n2 | in-sync n1 | term 1 | superseded none | lost n2>
move 0: 0PRn1 1r*n2 2rTn4 | in-sync n1 n2 | term 1 | superseded none | relocating n1>n4
move 1: 0P*n1 1rRn2 2rTn4 | in-sync n1 n2 | term 1 | superseded none | relocating n2>n4
swap 1: 0r*n1 1P*n2 | in-sync n1 n2 | term 2 | superseded none | swapped n1>n2
copy missing 0: 0rU[copy_missing]n1 1P*n2 | in-sync n2 | term 2 | superseded none | lost n1>,
    promoted n1>n2
copy missing 1: 0P*n1 1rU[copy_missing]n2 | in-sync n1 | term 1 | superseded none | lost n2>
write fails on 1: 0P*n1 1rU[primary_failed]n2 | in-sync n1 | term 1 | superseded none | failed n2>
set 0 replicas: 0P*n1 | in-sync n1 | term 1 | superseded n2 | removed n2>
set 2 replicas: 0P*n1 1r*n2 2rU[replica_added] | in-sync n1 n2 | term 1 | superseded none | no
    history
delete: index deleted, holders n1 n2 | no history
nothing: n3 goes offline, n3 unregisters, start 0, start 1, write fails on 2, close
wrong_state: assign 0, assign 1, cancel 0, cancel 1, resume 0, resume 1, swap 0, fail 0, fail 1,
    write fails on 0, force stale primary, force empty primary
shard_not_found: assign 2, start 2, cancel 2, resume 2, move 2, swap 2, fail 2, copy missing 2
`,
  "primary moving": `
initial: 0PRn1 1r*n2 2rTn3 | in-sync n1 n2 | term 1 | superseded none
n1 goes offline: 0rU[node_left]n1 1P*n2 | in-sync n2 | term 2 | superseded n3 | cancelled n3>,
    lost n1>, promoted n1>n2
n2 goes offline: 0PRn1 1rU[node_left]n2 2rTn3 | in-sync n1 | term 1 | superseded none | lost n2>
n3 goes offline: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | lost n3>
n3 unregisters: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | lost n3>
start 2: 1r*n2 2P*n3 | in-sync n2 n3 | term 2 | superseded n1 | moved n1>n3
cancel 2: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | cancelled n3>n1
move 1: 0PRn1 1rRn2 2rTn3 3rTn4 | in-sync n1 n2 | term 1 | superseded none | relocating n2>n4
fail 2: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | failed n3>
copy missing 0: 0rU[copy_missing]n1 1P*n2 | in-sync n2 | term 2 | superseded n3 | cancelled n3>,
    lost n1>, promoted n1>n2
copy missing 1: 0PRn1 1rU[copy_missing]n2 2rTn3 | in-sync n1 | term 1 | superseded none | lost n2>
write fails on 1: 0PRn1 1rU[primary_failed]n2 2rTn3 | in-sync n1 | term 1 | superseded none |
    failed n2>
write fails on 2: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | failed n3>
set 0 replicas: 0PRn1 2rTn3 | in-sync n1 | term 1 | superseded n2 | removed n2>
set 2 replicas: 0PRn1 1r*n2 2rTn3 3rU[replica_added] | in-sync n1 n2 | term 1 | superseded none |
    no history
delete: index deleted, holders n1 n2 n3 | no history
nothing: start 0, start 1, close
wrong_state: assign 0, assign 1, assign 2, cancel 0, cancel 1, resume 0, resume 1, resume 2, move
    0, move 2, swap 0, swap 1, swap 2, fail 0, fail 1, copy missing 2, write fails on 0, force
    stale primary, force empty primary
shard_not_found: -
`,
  "replica moving": `
initial: 0P*n1 1rRn2 2rTn3 | in-sync n1 n2 | term 1 | superseded none
n1 goes offline: 0rU[node_left]n1 1PRn2 2rTn3 | in-sync n2 | term 2 | superseded none | lost n1>,
    promoted n1>n2
n2 goes offline: 0P*n1 2rI[peer]n3 | in-sync n1 | term 1 | superseded n2 | lost n2>
n3 goes offline: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | lost n3>
n3 unregisters: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | lost n3>
start 2: 0P*n1 2r*n3 | in-sync n1 n3 | term 1 | superseded n2 | moved n2>n3
cancel 2: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | cancelled n3>n2
move 0: 0PRn1 1rRn2 2rTn3 3rTn4 | in-sync n1 n2 | term 1 | superseded none | relocating n1>n4
fail 2: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | failed n3>
copy missing 0: 0rU[copy_missing]n1 1PRn2 2rTn3 | in-sync n2 | term 2 | superseded none | lost
    n1>, promoted n1>n2
copy missing 1: 0P*n1 2rI[peer]n3 | in-sync n1 | term 1 | superseded n2 | lost n2>
write fails on 1: 0P*n1 2rI[peer]n3 | in-sync n1 | term 1 | superseded n2 | failed n2>
write fails on 2: 0P*n1 1r*n2 | in-sync n1 n2 | term 1 | superseded n3 | failed n3>
set 0 replicas: 0P*n1 | in-sync n1 | term 1 | superseded n3 n2 | removed n2>, cancelled n3>
set 2 replicas: 0P*n1 1rRn2 2rTn3 3rU[replica_added] | in-sync n1 n2 | term 1 | superseded none |
    no history
delete: index deleted, holders n1 n2 n3 | no history
nothing: start 0, start 1, close
wrong_state: assign 0, assign 1, assign 2, cancel 0, cancel 1, resume 0, resume 1, resume 2, move
    1, move 2, swap 0, swap 1, swap 2, fail 0, fail 1, copy missing 2, write fails on 0, force
    stale primary, force empty primary
shard_not_found: -
`,
  "replica lost": `
initial: 0P*n1 1rU[node_left]n2 | in-sync n1 | term 1 | superseded none
n1 goes offline: 0PU[node_left]n1 1rU[node_left]n2 | in-sync n1 | term 1 | superseded none | lost
    n1>
assign 1: 0P*n1 1rI[peer]n4 | in-sync n1 | term 1 | superseded n2 | assigned n2>n4
move 0: 0PRn1 1rU[node_left]n2 2rTn4 | in-sync n1 | term 1 | superseded none | relocating n1>n4
copy missing 0: 0PU[copy_missing]n1 1rU[node_left]n2 | in-sync n1 | term 1 | superseded none |
    lost n1>
set 0 replicas: 0P*n1 | in-sync n1 | term 1 | superseded n2 | no history
set 2 replicas: 0P*n1 1rU[node_left]n2 2rU[replica_added] | in-sync n1 | term 1 | superseded none
    | no history
delete: index deleted, holders n1 n2 | no history
nothing: n2 goes offline, n3 goes offline, n3 unregisters, start 0, fail 1, copy missing 1, write
    fails on 1, write fails on 2, close
wrong_state: assign 0, start 1, cancel 0, cancel 1, resume 0, resume 1, move 1, swap 0, swap 1,
    fail 0, write fails on 0, force stale primary, force empty primary
shard_not_found: assign 2, start 2, cancel 2, resume 2, move 2, swap 2, fail 2, copy missing 2
`,
  "all lost": `
initial: 0rU[node_left]n1 1PU[node_left]n2 | in-sync n2 | term 2 | superseded none
copy missing 1: 0rU[node_left]n1 1PU[copy_missing]n2 | in-sync n2 | term 2 | superseded none |
    lost n2>
force stale primary: 0rU[node_left]n1 1PI[stale]n3 | in-sync n2 | term 3 | superseded none |
    stale_primary n2>n3
force empty primary: 0rU[node_left]n1 1PI[empty]n3 | in-sync n2 | term 3 | superseded none |
    empty_primary n2>n3
set 0 replicas: 1PU[node_left]n2 | in-sync n2 | term 2 | superseded n1 | no history
set 2 replicas: 0rU[node_left]n1 1PU[node_left]n2 2rU[replica_added] | in-sync n2 | term 2 |
    superseded none | no history
delete: index deleted, holders n1 n2 | no history
nothing: n1 goes offline, n2 goes offline, n3 goes offline, n3 unregisters, fail 0, fail 1, copy
    missing 0, close
wrong_state: assign 0, assign 1, start 0, start 1, cancel 0, cancel 1, resume 0, resume 1, move 0,
    move 1, swap 0, swap 1, write fails on 0, write fails on 1, write fails on 2
shard_not_found: assign 2, start 2, cancel 2, resume 2, move 2, swap 2, fail 2, copy missing 2
`,
  "last copy missing": `
initial: 0rU[node_left]n1 1PU[copy_missing]n2 | in-sync n2 | term 2 | superseded none
resume 1: 0rU[node_left]n1 1P*n2 | in-sync n2 | term 3 | superseded none | resumed >n2
force stale primary: 0rU[node_left]n1 1PI[stale]n3 | in-sync n2 | term 3 | superseded none |
    stale_primary n2>n3
force empty primary: 0rU[node_left]n1 1PI[empty]n3 | in-sync n2 | term 3 | superseded none |
    empty_primary n2>n3
set 0 replicas: 1PU[copy_missing]n2 | in-sync n2 | term 2 | superseded n1 | no history
set 2 replicas: 0rU[node_left]n1 1PU[copy_missing]n2 2rU[replica_added] | in-sync n2 | term 2 |
    superseded none | no history
delete: index deleted, holders n1 n2 | no history
nothing: n1 goes offline, n2 goes offline, n3 goes offline, n3 unregisters, fail 0, fail 1, copy
    missing 0, copy missing 1, close
wrong_state: assign 0, assign 1, start 0, start 1, cancel 0, cancel 1, resume 0, move 0, move 1,
    swap 0, swap 1, write fails on 0, write fails on 1, write fails on 2
shard_not_found: assign 2, start 2, cancel 2, resume 2, move 2, swap 2, fail 2, copy missing 2
`,
  "stale primary initializing": `
initial: 0rU[node_left]n1 1PI[stale]n3 | in-sync n2 | term 3 | superseded none
n3 goes offline: 0rU[node_left]n1 1PU[node_left]n2 | in-sync n2 | term 3 | superseded none | lost
    n3>
n3 unregisters: 0rU[node_left]n1 1PU[node_left]n2 | in-sync n2 | term 3 | superseded none | lost
    n3>
start 1: 0rU[node_left]n1 1P*n3 | in-sync n3 | term 3 | superseded n2 | no history
cancel 1: 0rU[node_left]n1 1PU[node_left]n2 | in-sync n2 | term 3 | superseded none | cancelled
    n3>
fail 1: 0rU[node_left]n1 1PU[node_left x1]n2 | in-sync n2 | term 3 | superseded none | failed n3>
set 0 replicas: 1PI[stale]n3 | in-sync n2 | term 3 | superseded n1 | no history
set 2 replicas: 0rU[node_left]n1 1PI[stale]n3 2rU[replica_added] | in-sync n2 | term 3 |
    superseded none | no history
delete: index deleted, holders n1 n2 n3 | no history
nothing: n1 goes offline, n2 goes offline, fail 0, copy missing 0, close
wrong_state: assign 0, assign 1, start 0, cancel 0, resume 0, resume 1, move 0, move 1, swap 0,
    swap 1, copy missing 1, write fails on 0, write fails on 1, write fails on 2, force stale
    primary, force empty primary
shard_not_found: assign 2, start 2, cancel 2, resume 2, move 2, swap 2, fail 2, copy missing 2
`,
  "empty primary initializing": `
initial: 0rU[node_left]n1 1PI[empty]n3 | in-sync n2 | term 3 | superseded none
n3 goes offline: 0rU[node_left]n1 1PU[node_left]n2 | in-sync n2 | term 3 | superseded n3 | lost
    n3>
n3 unregisters: 0rU[node_left]n1 1PU[node_left]n2 | in-sync n2 | term 3 | superseded n3 | lost n3>
start 1: 0rU[node_left]n1 1P*n3 | in-sync n3 | term 3 | superseded n2 | no history
cancel 1: 0rU[node_left]n1 1PU[node_left]n2 | in-sync n2 | term 3 | superseded n3 | cancelled n3>
fail 1: 0rU[node_left]n1 1PU[node_left x1]n2 | in-sync n2 | term 3 | superseded n3 | failed n3>
set 0 replicas: 1PI[empty]n3 | in-sync n2 | term 3 | superseded n1 | no history
set 2 replicas: 0rU[node_left]n1 1PI[empty]n3 2rU[replica_added] | in-sync n2 | term 3 |
    superseded none | no history
delete: index deleted, holders n1 n2 n3 | no history
nothing: n1 goes offline, n2 goes offline, fail 0, copy missing 0, close
wrong_state: assign 0, assign 1, start 0, cancel 0, resume 0, resume 1, move 0, move 1, swap 0,
    swap 1, copy missing 1, write fails on 0, write fails on 1, write fails on 2, force stale
    primary, force empty primary
shard_not_found: assign 2, start 2, cancel 2, resume 2, move 2, swap 2, fail 2, copy missing 2
`,
};

describe("shard state transitions", () => {
  it("are tested from every starting state", () => {
    expect(Object.keys(life)).toEqual(Object.keys(situations));
  });

  it.each(Object.entries(life))(
    "from the state %j match the recorded results for every event",
    (situation, expected) => {
      const lines = describeTransitions(situation).split("\n");
      expect(lines).toEqual(
        expected
          .trim()
          .replace(/\n {4}/g, " ")
          .split("\n"),
      );
    },
  );
});
