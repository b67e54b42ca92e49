/**
 * Commands of quidditch-admin with their expected output. They run in this order against a live
 * cluster with the masters m1 to m3 and the data nodes n1 to n3. test/e2e/cli.test.ts runs them,
 * and replaces the words in braces with addresses, paths and IDs.
 */
import { exitCode, type ExitCode, refusedExit as refused } from "../../../src/base/errors.js";

/** A command that changes something runs twice: with text output and with JSON output. */
export interface LiveCommand {
  readonly line: string;
  readonly says: RegExp;
  readonly exit?: ExitCode;
  /** Command line for the JSON output. Default: the same line. */
  readonly json?: string;
}

export const liveCommands: readonly LiveCommand[] = [
  { line: "status", says: /^(ok|attention)\nhealth +green$/m },
  { line: "member list", says: /3 voters, leader: m\d/ },
  { line: "member update m1 {peer1}", says: /^changed the address of m1/ },
  { line: "member promote m1", says: /m1 is already a voter/, exit: refused },
  { line: "member transfer", says: /^m\d .* is now the leader$/m },
  { line: "upgrade check --wait 30s", says: /^m\d can be stopped now; order: m/ },
  {
    line: "member add {peer4} --learner",
    says: /^added m4 .* as a learner$/m,
    json: "member add {peer5} --learner",
  },
  { line: "member replace m9 {peer5}", says: /there is no member m9/, exit: refused },
  { line: "upgrade finish", says: /feature version \d+/ },
  { line: "index create a --replicas 1", says: /^created index a/, json: "index create b" },
  { line: "index list", says: /^a +(green|yellow) +open +1 +1/m },
  { line: "index show a", says: /^ +0 +primary +started +n\d/m },
  { line: "index settings a", says: /index\.number_of_replicas +1/ },
  { line: "index close a", says: /^closed index a/ },
  { line: "index open a", says: /^opened index a/ },
  { line: "index adopt c --shards 1", says: /no data node reports a dangling/, exit: refused },
  {
    line: "index discard c --accept-data-loss",
    says: /no data node holds dangling shards/,
    exit: refused,
  },
  { line: "node list", says: /^3 data nodes/ },
  { line: "node drain n9 --future", says: /n9.*not registered now/ },
  { line: "node intents", says: /^n9 \(absent\) +drain/m },
  { line: "node undrain n9", says: /^(cancelled for n9: drain|nothing to cancel)/ },
  { line: "node exclude n9", says: /^n9 receives no new copies/ },
  { line: "node restart n9 --future", says: /its copies are not rebuilt elsewhere for 15 min/ },
  { line: "node include n9", says: /^cancelled for n9: / },
  { line: "node replace n9 n8 --future", says: /n9.*not registered now/ },
  { line: "node remove n1", says: /n1.* is healthy, not offline/, exit: refused },
  { line: "node safe-to-restart", says: /safe to stop at the same time: n\d/ },
  { line: "node rollout --cancel", says: /^there is no rollout to cancel/ },
  { line: "shard explain a 0", says: /^shard \[a\]\[0\]/ },
  { line: "shard moves a 0", says: /assigned/ },
  { line: "shard recoveries", says: /^(no recoveries|SHARD)/ },
  { line: "shard swap-primary a 0", says: /^accepted/ },
  { line: "shard move a 0 n9 n1", says: /no copy of the shard is on node n9/, exit: refused },
  { line: "shard cancel a 0 n9", says: /on node n9/, exit: refused },
  { line: "shard allocate-replica a 0 n1", says: /no replica .* is unassigned/, exit: refused },
  ...(["stale", "empty"] as const).map((kind) => ({
    line: `shard allocate-${kind}-primary a 0 n1`,
    says: /primary is not unassigned/,
    exit: refused,
  })),
  { line: "shard retry", says: /^retrying the failed copies of 0 shards/ },
  { line: "plan --set cluster.routing.allocation.enable=all", says: /^plan \w+ from version \d+/ },
  { line: "plan apply {plan}", says: /^plan \w+: / },
  { line: "settings get cluster.routing", says: /cluster\.routing\.allocation\.enable +all/ },
  { line: "settings set cluster.routing.allocation.enable=all", says: /enable +all/ },
  { line: "settings unset cluster.routing.allocation.enable", says: /enable +all +all +-/ },
  { line: "settings set my.note=1 --expires 1h", says: /EXPIRES\nmy\.note .* 1 / },
  { line: "settings history my.", says: /^\d+ +\S+Z +set +my\.note +- +1 +\S+Z/m },
  { line: "settings revert 1", says: /no change of settings with version 1;/, exit: refused },
  {
    line: "token create ci --role reader",
    says: /^qm_/,
    json: "token create ci2 --role reader",
  },
  { line: "token list", says: /^ci +reader/m },
  { line: "token revoke ci", says: /^revoked token ci/, json: "token revoke ci2" },
  { line: "events", says: /index a created with 1 shard/ },
  {
    line: "backup create {scratch}/a.backup",
    says: /a\.backup\nversion \d+ of/,
    json: "backup create {scratch}/b.backup",
  },
  { line: "backup verify {scratch}/a.backup", says: /a\.backup/ },
  {
    line: "backup restore {scratch}/a.backup {scratch}/a --new-uuid",
    says: /^restored version \d+/,
    json: "backup restore {scratch}/a.backup {scratch}/b --new-uuid",
  },
  { line: "state export", says: /^\{"version":\d+,/ },
  {
    line: "import --from {nobody}",
    says: /the Go master at .* does not answer: connection refused/,
    exit: exitCode.temporary,
  },
  { line: "index delete a --yes", says: /^deleted index a/, json: "index delete b" },
  { line: "index deleted", says: /^a +\S{22} +1 /m },
  { line: "index undelete a", says: /^restored index a/, json: "index undelete b" },
  { line: "index purge a", says: /an index with this name exists/, exit: refused },
  { line: "debug bundle {scratch}/bundle.gz", says: /^\S+bundle\.gz$/m },
  { line: "debug log-level debug --for 1m", says: /^log level of m1: debug until .* info$/ },
  { line: "cluster rewrite", says: /but this cluster uses Raft/, exit: refused },
  { line: "cluster move --to kubernetes", says: /has no Kubernetes API configured/, exit: refused },
  { line: "tls init --dir {scratch}/tls", says: /^created the CA certificate/ },
  { line: "tls issue node n1 --dir {scratch}/tls", says: /certificate for the node n1/ },
  { line: "tls list --dir {scratch}/tls", says: /\bn1\b/ },
  { line: "tls revoke n1 --dir {scratch}/tls", says: /^revoked all certificates of n1/ },
  { line: "wal inspect {data}", says: /segment/ },
  { line: "wal verify {data}", says: /intact|a write in progress/ },
  { line: "cluster revive {data}", says: /is running: stop it first/, exit: refused },
  // A backup has the form of a snapshot.
  { line: "snapshot inspect {scratch}/a.backup", says: /^snapshot .*a\.backup/ },
  { line: "snapshot verify {scratch}/a.backup", says: /^snapshot .*a\.backup/ },
  { line: "completion bash", says: /complete -F/ },
  { line: "completion zsh", says: /^#compdef/ },
  { line: "completion fish", says: /^complete -c quidditch-admin/m },
  { line: "completion man", says: /^\.TH QUIDDITCH-ADMIN/ },
  { line: "api get /_cluster/health", says: /"status":"green"/ },
];

/** Commands with unknown names, and the expected hints. */
export const unknownNames: readonly (readonly [line: string, output: RegExp])[] = [
  ...["show nope", "settings nope", "open nope", "close nope", "delete nope --yes"].map(
    (call) => [`index ${call}`, /^refused: index not found: nope; .*index list' shows/] as const,
  ),
  ["shard explain nope 0", /^refused: index not found: nope/],
  ["shard move nope 0 n1 n2", /^refused: .*nope/m],
  ["node remove n9", /^refused: .*n9.*node list/],
  ["node safe-to-restart n9", /^refused: .*n9.*node list/],
  ...["remove m9", "promote m9", "transfer m9", "update m9 127.0.0.1:1"].map(
    (call) => [`member ${call}`, /^there is no member m9; the members are m\d/] as const,
  ),
  ["upgrade check m9", /^there is no member m9; the members are m\d/],
  ["token revoke nope", /^refused: there is no token \[nope\].*token list/],
  ["snapshot verify {scratch}/nope", /^there is no file/],
  ["wal verify {scratch}/nope", /nope/],
  ["plan apply nope", /^refused: there is no plan nope: .* Create a new plan/],
  ["backup restore {scratch}/a.backup {scratch}/c", /^a master of this cluster answers at/],
];
