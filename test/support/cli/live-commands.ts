/**
 * Commands of quidditch-admin with their expected output. They run in this order against a live
 * cluster with the masters m1 to m3 and the data nodes n1 to n3. Before test/e2e/cli.slow.test.ts runs
 * a command, it fills in {peerN} (Raft address of master N), {data} (m1's data directory),
 * {scratch} (a temporary directory), {plan} (the last plan's ID) and {nobody} (an unused address).
 * The masters m4 and m5 run, and wait to be added. m9, n8, n9 and "nope" never exist.
 */
import {
  exitCode,
  type ExitCode,
  refusedExit as refused,
} from "../../../src/common/base/errors.js";

/** A command that supports `--json` runs twice: first with text output, then with JSON. */
export interface LiveCommand {
  readonly line: string;
  readonly output: RegExp;
  readonly exit?: ExitCode; // Default: success.
  /** Command line for the JSON run, if `line` cannot run twice. The test adds `--json`. */
  readonly lineForJson?: string;
}

export const liveCommands: readonly LiveCommand[] = [
  { line: "status", output: /^(ok|attention)\nhealth +green$/m },
  { line: "member list", output: /3 voters, leader: m\d/ },
  { line: "member update m1 {peer1}", output: /^changed the address of m1/ },
  { line: "member promote m1", output: /m1 is already a voter/, exit: refused },
  { line: "member transfer", output: /^m\d .* is now the leader$/m },
  { line: "upgrade check --wait 30s", output: /^m\d can be stopped now; order: m/ },
  {
    line: "member add {peer4} --learner",
    output: /^added m4 .* as a learner$/m,
    lineForJson: "member add {peer5} --learner",
  },
  { line: "member replace m9 {peer5}", output: /there is no member m9/, exit: refused },
  { line: "upgrade finish", output: /feature version \d+/ },
  {
    line: "index create a --replicas 1",
    output: /^created index a/,
    lineForJson: "index create b",
  },
  // Columns: name, health, state, shards, replicas.
  { line: "index list", output: /^a +(green|yellow) +open +1 +1/m },
  { line: "index show a", output: /^ +0 +primary +started +n\d/m },
  { line: "index settings a", output: /index\.number_of_replicas +1/ },
  { line: "index close a", output: /^closed index a/ },
  { line: "index open a", output: /^opened index a/ },
  { line: "index export c none --url {http}", output: /no such index/, exit: refused },
  { line: "index import c none --url {http}", output: /no such file/, exit: exitCode.config },
  { line: "index adopt c --shards 1", output: /no data node reports a dangling/, exit: refused },
  { line: "index adopt --all --dry-run", output: /They have no dangling index/ },
  {
    line: "index discard c --accept-data-loss",
    output: /no data node holds dangling shards/,
    exit: refused,
  },
  { line: "node list", output: /^3 data nodes/ },
  // `--future` accepts a node that has not registered yet.
  { line: "node drain n9 --future", output: /n9.*not registered now/ },
  { line: "node intents", output: /^n9 \(absent\) +drain/m },
  { line: "node undrain n9", output: /^(cancelled for n9: drain|nothing to cancel)/ },
  { line: "node exclude n9", output: /^n9 receives no new copies/ },
  { line: "node restart n9 --future", output: /its copies are not rebuilt elsewhere for 15 min/ },
  { line: "node include n9", output: /^cancelled for n9: / },
  { line: "node replace n9 n8 --future", output: /n9.*not registered now/ },
  { line: "node remove n1", output: /n1.* is healthy, not offline/, exit: refused },
  { line: "node safe-to-restart", output: /safe to stop at the same time: n\d/ },
  { line: "node rollout --cancel", output: /^there is no rollout to cancel/ },
  { line: "shard explain a 0", output: /^shard \[a\]\[0\]/ },
  { line: "shard moves a 0", output: /assigned/ },
  { line: "shard recoveries", output: /^(no recoveries|SHARD)/ },
  { line: "shard swap-primary a 0", output: /^accepted/ },
  { line: "shard move a 0 n9 n1", output: /no copy of the shard is on node n9/, exit: refused },
  { line: "shard cancel a 0 n9", output: /on node n9/, exit: refused },
  { line: "shard allocate-replica a 0 n1", output: /no replica .* is unassigned/, exit: refused },
  ...(["stale", "empty"] as const).map((kind) => ({
    line: `shard allocate-${kind}-primary a 0 n1`,
    output: /primary is not unassigned/,
    exit: refused,
  })),
  { line: "shard promote-remaining n9 --dry-run", output: /^no shard waits for a primary/ },
  { line: "shard retry", output: /^retrying the failed copies of 0 shards/ },
  {
    line: "plan --set cluster.routing.allocation.enable=all",
    output: /^plan \w+ from version \d+/,
  },
  { line: "plan apply {plan}", output: /^plan \w+: / },
  { line: "settings get cluster.routing", output: /cluster\.routing\.allocation\.enable +all/ },
  { line: "settings set cluster.routing.allocation.enable=all", output: /enable +all/ },
  // Columns: setting, value, default, and "-" for "not set".
  { line: "settings unset cluster.routing.allocation.enable", output: /enable +all +all +-/ },
  { line: "settings set my.note=1 --expires 1h", output: /EXPIRES\nmy\.note .* 1 / },
  // Columns: version, time, action, setting, old value, new value, expiry time.
  { line: "settings history my.", output: /^\d+ +\S+Z +set +my\.note +- +1 +\S+Z/m },
  { line: "settings revert 1", output: /no change of settings with version 1;/, exit: refused },
  {
    line: "token create ci --role reader",
    output: /^qm_/, // Prefix of the secret of a token.
    lineForJson: "token create ci2 --role reader",
  },
  { line: "token list", output: /^ci +reader/m },
  { line: "token update ci --index logs", output: /^token ci may now use logs/ },
  { line: "token revoke ci", output: /^revoked token ci/, lineForJson: "token revoke ci2" },
  { line: "events", output: /index a created with 1 shard/ },
  {
    line: "backup create {scratch}/a.backup",
    output: /a\.backup\nversion \d+ of/,
    lineForJson: "backup create {scratch}/b.backup",
  },
  { line: "backup verify {scratch}/a.backup", output: /a\.backup/ },
  {
    line: "backup restore {scratch}/a.backup {scratch}/a --new-uuid",
    output: /^restored version \d+/,
    lineForJson: "backup restore {scratch}/a.backup {scratch}/b --new-uuid",
  },
  { line: "state export", output: /^\{"version":\d+,/ },
  {
    line: "import --from {nobody}",
    output: /the Go master at .* does not answer: connection refused/,
    exit: exitCode.temporary,
  },
  { line: "index delete a --yes", output: /^deleted index a/, lineForJson: "index delete b" },
  { line: "index deleted", output: /^a +\S{22} +1 /m }, // Columns: name, UUID, shards.
  { line: "index undelete a", output: /^restored index a/, lineForJson: "index undelete b" },
  { line: "index purge a", output: /an index with this name exists/, exit: refused },
  { line: "debug bundle {scratch}/bundle.gz", output: /^\S+bundle\.gz$/m },
  { line: "debug log-level debug --for 1m", output: /^log level of m1: debug until .* info$/ },
  { line: "cluster confirm-deletions", output: /^no deletion was waiting/ },
  { line: "cluster rewrite", output: /but this cluster uses Raft/, exit: refused },
  {
    line: "cluster move --to kubernetes",
    output: /has no Kubernetes API configured/,
    exit: refused,
  },
  { line: "tls init --dir {scratch}/tls", output: /^created the CA certificate/ },
  { line: "tls issue node n1 --dir {scratch}/tls", output: /certificate for the node n1/ },
  { line: "tls list --dir {scratch}/tls", output: /\bn1\b/ },
  {
    line: "tls revoke n1 --dir {scratch}/tls",
    output: /^revoked all certificates of n1.*each master and each data node/,
  },
  { line: "wal inspect {data}", output: /segment/ },
  { line: "wal verify {data}", output: /intact|a write in progress/ },
  { line: "cluster revive {data}", output: /is running: stop it first/, exit: refused },
  {
    line: "stream create s --keep 30d",
    output: /in 31 days +delete/,
    lineForJson: "stream create t",
  },
  { line: "stream update s --keep 7d", output: /keep for 7d/ },
  { line: "stream rollover s", output: /now writes to \.ds-s-000002/ },
  { line: "stream list", output: /^s +\w+ +s +3 /m }, // Columns: name, health, policy, indices.
  { line: "stream show s", output: /^\.ds-s-000003 .* roll over$/m },
  { line: "lifecycle plan", output: /^\.ds-s-000001: policy s, state hot/ },
  { line: "lifecycle put idle {scratch}/policy.json", output: /^created policy idle/ },
  { line: "lifecycle list", output: /^idle +0 /m },
  { line: "lifecycle show idle", output: /"policy_id": "idle"/ },
  { line: "lifecycle add idle a", output: /^attached/, lineForJson: "lifecycle add idle b" },
  { line: "lifecycle change idle s", output: /^changed the policy of 3 indices/ },
  { line: "lifecycle retry nope", output: /nope/, exit: refused },
  { line: "lifecycle remove a", output: /^removed/, lineForJson: "lifecycle remove b" },
  { line: "stream delete s", output: /with 3 indices/, lineForJson: "stream delete t" },
  { line: "lifecycle delete s", output: /^deleted/, lineForJson: "lifecycle delete idle" },
  { line: "lifecycle stop", output: /management\.enabled +false/ },
  { line: "lifecycle start", output: /^started all policies/m },
  // These data nodes allow no repository. test/e2e/snapshot-commands.push.test.ts has the successes.
  ...["protect", "register"].map((name) => ({
    line: `snapshot ${name} {scratch}`,
    output: /path_repo/,
    exit: refused,
  })),
  { line: "snapshot status", output: /^no snapshot repository/ },
  { line: "snapshot list", output: /^no snapshot repository/ },
  ...[
    "create",
    "test",
    "delete a",
    "schedule daily",
    "restore a --at latest",
    "remove-cluster a",
  ].map((args) => ({ line: `snapshot ${args}`, output: /no snapshot repository/, exit: refused })),
  { line: "snapshot unschedule nope", output: /nope/, exit: refused },
  { line: "snapshot unregister nope", output: /nope/, exit: refused },
  // A backup has the same file format as a snapshot.
  { line: "snapshot inspect {scratch}/a.backup", output: /^snapshot .*a\.backup/ },
  { line: "snapshot verify {scratch}/a.backup", output: /^snapshot .*a\.backup/ },
  { line: "completion bash", output: /complete -F/ },
  { line: "completion zsh", output: /^#compdef/ },
  { line: "completion fish", output: /^complete -c quidditch-admin/m },
  { line: "completion man", output: /^\.TH QUIDDITCH-ADMIN/ },
  { line: "api get /_cluster/health", output: /"status":"green"/ },
];

/** Command lines that are refused, mostly because of an unknown name, and their errors. */
export const refusedCommands: readonly (readonly [line: string, output: RegExp])[] = [
  ...["show nope", "settings nope", "open nope", "close nope", "delete nope --yes"].map(
    (args) => [`index ${args}`, /^refused: index not found: nope; .*index list' shows/] as const,
  ),
  ["shard explain nope 0", /^refused: index not found: nope/],
  ["shard move nope 0 n1 n2", /^refused: .*nope/m],
  ["node remove n9", /^refused: .*n9.*node list/],
  ["node safe-to-restart n9", /^refused: .*n9.*node list/],
  ...["remove m9", "promote m9", "transfer m9", "update m9 127.0.0.1:1"].map(
    (args) => [`member ${args}`, /^there is no member m9; the members are m\d/] as const,
  ),
  ["upgrade check m9", /^there is no member m9; the members are m\d/],
  ["token revoke nope", /^refused: there is no token \[nope\].*token list/],
  ["snapshot verify {scratch}/nope", /^there is no file/],
  ["wal verify {scratch}/nope", /nope/],
  ["plan apply nope", /^refused: there is no plan nope: .* Create a new plan/],
  ["backup restore {scratch}/a.backup {scratch}/c", /^a master of this cluster answers at/],
];
