/**
 * Measures the cost of TLS: one cluster uses plain text, another has TLS and certificates on every
 * port, and clients alternate between them. The client neither builds nor parses messages, so its
 * work does not hide that of the servers. Its side of TLS is included, as for any client.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { changesPerCaller } from "../../src/master/api/limits.js";
import { systemClock } from "../../src/common/host/system-clock.js";
import { CertificateAuthority, fileNames } from "../../src/common/security/tls/authority.js";
import { openDialer } from "../../src/common/security/tls/dialer.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { ratio, type Verdict } from "./bars.js";
import type { Run } from "./compare.js";
import type { Lifetime } from "./lifetime.js";
import { BenchMasters, type MastersOptions } from "./bench-masters.js";
import { runRawLoad, type RawCalls, type RawResult } from "./raw-load.js";
import { formatMs, formatTable, type Part } from "./report.js";
import { median, ratioByRound } from "./statistics.js";

const callersCount = 32;
const connectionsCount = 4;
const loadSeconds = 1.5;
const indicesCount = 20;
/** Share of the plain-text throughput that is left with TLS. */
const ratioMin = 0.8;
const clusterName = "quidditch-cluster";

const { service } = wire.MasterService;
const consistency = "CONSISTENCY_LINEARIZABLE";

/** The calls that are sent to the leader. */
const loads: readonly (Pick<RawCalls, "method" | "request"> & { readonly name: string })[] = [
  {
    name: "GetClusterState",
    method: service.GetClusterState.path,
    request: service.GetClusterState.requestSerialize({ include_routing: true }),
  },
  {
    name: "GetIndexMetadata",
    method: service.GetIndexMetadata.path,
    request: service.GetIndexMetadata.requestSerialize({ index_name: "index-0", consistency }),
  },
  {
    name: "UpdateIndexSettings",
    method: service.UpdateIndexSettings.path,
    request: service.UpdateIndexSettings.requestSerialize({
      index_name: "index-0",
      settings: { refresh_interval: "1s" },
    }),
  },
];

interface Side {
  readonly masters: BenchMasters;
  /** The client's certificate. If omitted, it uses plain text. */
  readonly certificate?: string;
}

export async function benchTls(run: Run): Promise<Part> {
  run.say("starting two clusters");
  const { certificate, ...secured } = await certify(run.lifetime);
  const plain: Side = { masters: await BenchMasters.start(run) };
  const tls: Side = { masters: await BenchMasters.start(run, secured), certificate };
  const names = Array.from({ length: indicesCount }, (_, n) => `index-${String(n)}`);
  for (const { masters } of [plain, tls]) await masters.createIndices(names, 1);
  const rows: (readonly string[])[] = [];
  const verdicts: Verdict[] = [];
  for (const load of loads) {
    run.say(load.name);
    const results: { readonly plain: RawResult[]; readonly tls: RawResult[] } = {
      plain: [],
      tls: [],
    };
    // Warms up each contender once, then measures them in turn.
    for (let round = 0; round <= run.rounds; round += 1) {
      const found = { plain: await measure(run, plain, load), tls: await measure(run, tls, load) };
      if (round === 0) continue;
      results.plain.push(found.plain);
      results.tls.push(found.tls);
    }
    rows.push(rowOf(load.name, "plain text", results.plain), rowOf("", "TLS", results.tls));
    const times = ratioByRound(results.tls, results.plain, ({ rps }) => rps);
    verdicts.push({
      bar: `${load.name}: calls/s with TLS >= ${String(ratioMin)} x those in plain text`,
      measured: ratio(times, 1),
      met: times >= ratioMin,
    });
  }
  const head = ["on the leader", "", "calls/s", "p50 ms", "p99 ms"];
  return {
    lines: [
      `${String(callersCount)} callers on ${String(connectionsCount)} connections, three members ` +
        "each on loopback; medians over the rounds, of ratios too",
      ...formatTable([...head, "client us/call", "servers us/call"], rows),
    ],
    verdicts,
  };
}

/** An authority, one certificate for all masters, and one for the clients. */
async function certify(
  lifetime: Lifetime,
): Promise<MastersOptions & { readonly certificate: string }> {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-bench-tls-"));
  const remove = (): void => {
    rmSync(folder, { recursive: true, force: true });
  };
  lifetime.add({ close: remove, killNow: remove });
  const nowMs = (): number => systemClock.wallMs();
  const authority = CertificateAuthority.create(join(folder, "ca"), clusterName, nowMs);
  const hosts = ["127.0.0.1"];
  const master = authority.issue({ role: "master", name: "m", hosts, days: 1 });
  const certificate = authority.issue({ role: "client", name: "c", hosts, days: 1 });
  const pathsIn = (of: string): { ca: string; cert: string; key: string } => ({
    ca: join(of, fileNames.authority),
    cert: join(of, fileNames.certificate),
    key: join(of, fileNames.key),
  });
  const { ca, cert, key } = pathsIn(master);
  const config = join(folder, "master.json");
  const tls = { mode: "required", ca_file: ca, cert_file: cert, key_file: key };
  writeFileSync(config, JSON.stringify({ tls }));
  const security = await openDialer(pathsIn(certificate), systemClock);
  return { flags: ["--config", config], security, certificate };
}

async function measure(
  run: Run,
  { masters, certificate }: Side,
  { method, request }: (typeof loads)[number],
): Promise<RawResult> {
  const address = masters.cluster.grpcAddress(await masters.leader());
  const result = await runRawLoad(
    run,
    {
      address,
      method,
      request,
      callersCount,
      connectionsCount,
      seconds: loadSeconds,
      ...(certificate !== undefined && { certificate }),
    },
    masters.pids,
  );
  if (method === service.UpdateIndexSettings.path) {
    // A round is a burst above the rate limit of one client. Without a pause, later rounds fail.
    const callsCount = result.calls ?? changesPerCaller.burst;
    await sleep((callsCount / changesPerCaller.perSecond) * 1000);
  }
  return result;
}

function rowOf(load: string, side: string, results: readonly RawResult[]): readonly string[] {
  const middle = (figure: (one: RawResult) => number): number => median(results.map(figure));
  return [
    ...[load, side, middle(({ rps }) => rps).toFixed(0)],
    ...[formatMs(middle(({ p50 }) => p50)), formatMs(middle(({ p99 }) => p99))],
    ...[middle(({ clientUs }) => clientUs), middle(({ serversUs }) => serversUs)].map((us) =>
      us.toFixed(0),
    ),
  ];
}
