/**
 * Tests which clients may connect to each listener in each mode, and the calls on those
 * connections.
 */
import { readFileSync, writeFileSync } from "node:fs";

import { afterAll, afterEach, describe, expect, it } from "vitest";

import type { TlsMode } from "../../../../../src/common/config/model.js";
import { probeHealth } from "../../../../../src/common/host/health-probe.js";
import { systemClock } from "../../../../../src/common/host/system-clock.js";
import type { DaemonTls } from "../../../../../src/master/daemon/daemon-tls.js";
import { eventually, freePorts } from "../../../../support/processes.js";
import { FakeLog } from "../../../../support/api/grpc-harness.js";
import { Certificates, type Holder } from "../../../../support/security/tls/certificates.js";
import {
  tryConnect,
  type ClientCredentials,
} from "../../../../support/security/tls/try-connect.js";
import { startTlsListener as startListener } from "../../../../support/security/tls/start-listener.js";
import type {
  ListenerKind,
  RunningListener,
} from "../../../../support/security/tls/start-listener.js";
import * as members from "../../../../support/net/peers/members.js";

const certificates = new Certificates();
const ends: (() => unknown)[] = [];

afterAll(() => {
  certificates.remove();
});

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
  await members.closeMembers();
});

function started(kind: ListenerKind, tls: DaemonTls): Promise<RunningListener> {
  return startListener(kind, tls, (end) => ends.push(end));
}

function daemon(mode: TlsMode, log = new FakeLog(), clock = systemClock): Promise<DaemonTls> {
  return certificates.openDaemonTls(mode, { clock, log });
}

const callers: readonly (Holder | "plain text" | "no certificate")[] = [
  ...(["plain text", "no certificate", "m2", "node", "client"] as const),
  ...(["expired", "revoked", "stranger"] as const),
];

function shownBy(caller: (typeof callers)[number]): ClientCredentials {
  if (caller === "plain text") return undefined;
  return certificates.clientCredentials(caller === "no certificate" ? undefined : caller);
}

describe.each([
  ["Raft", "members"],
  ["gRPC", "gRPC"],
  ["HTTP", "HTTP"],
] as const)("the %s port", (_, kind) => {
  const everybody = ["m2", "node", "client"];
  const rows: readonly (readonly [TlsMode, readonly string[]])[] = [
    ["off", ["plain text"]],
    [
      "optional",
      kind === "members" ? ["plain text", "m2"] : ["plain text", "no certificate", ...everybody],
    ],
    ["required", kind === "members" ? ["m2"] : ["no certificate", ...everybody]],
  ];
  it.each(rows)("accepts only the clients that TLS mode '%s' permits", async (mode, served) => {
    const { port, protocol } = await started(kind, await daemon(mode));
    const outcomes = await Promise.all(
      callers.map(async (caller) => [caller, await tryConnect(port, protocol, shownBy(caller))]),
    );
    expect(outcomes.flatMap(([caller, how]) => (how === "served" ? [caller] : []))).toEqual(served);
  });
});

describe("a port that requires TLS", () => {
  it("answers a health probe over TLS, but not one in plain text", async () => {
    const { port } = await started("HTTP", await daemon("required"));
    const target = { http: { host: "127.0.0.1", port }, timeoutMs: 3_000 };
    const tls = {
      mode: "required",
      revokedFile: undefined,
      caFile: certificates.path("m1", "authority"),
      certFile: certificates.path("m1", "certificate"),
      keyFile: certificates.path("m1", "key"),
    } as const;
    expect((await probeHealth({ ...target, tls })) ?? "ready").not.toContain("no response");
    expect(await probeHealth(target)).toContain("no response");
  });

  it("answers a health probe even if the server certificate has expired", async () => {
    const { port } = await started(
      "HTTP",
      await certificates.openDaemonTls(
        "required",
        { clock: systemClock, log: new FakeLog() },
        "expired",
      ),
    );
    const none = { caFile: "/none", certFile: "/none", keyFile: "/none", revokedFile: undefined };
    const http = { host: "127.0.0.1", port };
    const tls = { mode: "required", ...none } as const;
    expect((await probeHealth({ http, tls, timeoutMs: 3_000 })) ?? "ready").not.toContain(
      "no response",
    );
  });

  it("logs why it rejects clients, without repeating the same reason", async () => {
    const log = new FakeLog();
    const { port, protocol } = await started("members", await daemon("required", log));
    for (const caller of ["node", "node", "stranger", "revoked"] as const) {
      await tryConnect(port, protocol, certificates.clientCredentials(caller));
    }
    await tryConnect(port, protocol, undefined);
    const told = log.lines.filter(({ fields }) => fields.event === "tls-refused");
    expect(told.map(({ fields }) => [fields["reason"], fields["subject"]])).toEqual([
      ["its certificate has the role node", "quidditch://c/node/node"],
      [
        expect.stringMatching(/from another CA with the same name as one in tls\.ca_file/),
        "CN=stranger",
      ],
      ["its certificate was revoked", "quidditch://c/master/revoked"],
      ["it speaks plain text", undefined],
    ]);
  });
});

describe("a connection between two Raft members", () => {
  const rows: readonly (readonly [TlsMode, TlsMode, "TLS" | "plain text" | "no connection"])[] = [
    ["off", "optional", "plain text"],
    ["optional", "optional", "TLS"],
    ["optional", "required", "TLS"],
    ["required", "required", "TLS"],
    ["off", "required", "no connection"],
  ];
  it.each(rows)("with TLS modes '%s' and '%s' results in %s", async (mode, other, how) => {
    const logs = [new FakeLog(), new FakeLog()] as const;
    const one = await certificates.openDaemonTls(mode, { clock: systemClock, log: logs[0] });
    const two = await certificates.openDaemonTls(other, { clock: systemClock, log: logs[1] }, "m2");
    const formation = await members.clusterPeersOf(2);
    const peers = await Promise.all(
      [one, two].map((tls, at) =>
        members.startMember(at + 1, members.addressOf(formation, at), { security: tls.of("raft") }),
      ),
    );
    for (const { transport } of peers) transport.join(formation);
    if (how === "no connection") {
      await eventually("a connection was refused", () =>
        logs[1].lines.some(({ fields }) => fields["reason"] === "it speaks plain text")
          ? true
          : undefined,
      );
      expect(peers.map(({ transport }) => transport.stats().connectedPeers)).toEqual([0, 0]);
      return;
    }
    // Both ways, with the connections for frequent messages.
    for (const peer of peers) await members.untilConnected(peer, true);
    const isPlain = logs[1].lines.some(({ fields }) => fields.event === "tls-plain-peer");
    expect(isPlain).toBe(how === "plain text");
    // Calls that a member without TLS passes on are known by this.
    expect(two.isUnsecuredMember("127.0.0.1")).toBe(how === "plain text");
  });

  it("fails if their CAs differ, until each member trusts both CAs", async () => {
    const strangers = new Certificates();
    ends.push(() => {
      strangers.remove();
    });
    const logs = [new FakeLog(), new FakeLog()] as const;
    const clock = systemClock;
    const daemons = [
      await certificates.openDaemonTls("required", { clock, log: logs[0] }),
      await strangers.openDaemonTls("required", { clock, log: logs[1] }, "m2"),
    ] as const;
    const formation = await members.clusterPeersOf(2);
    const peers = await Promise.all(
      daemons.map((tls, at) =>
        members.startMember(at + 1, members.addressOf(formation, at), { security: tls.of("raft") }),
      ),
    );
    const told = (at: 0 | 1): unknown[] =>
      logs[at].lines
        .filter(({ fields }) => fields.event.startsWith("tls-peer-"))
        .map(({ fields }) => [fields.event, fields["address"]]);
    const address = (at: number): string => members.addressOf(formation, at);
    for (const at of [0, 1] as const) {
      const other = address(1 - at);
      for (let n = 0; n < 3; n += 1) {
        await expect(peers[at]?.transport.probe(other, 5_000)).rejects.toThrow();
      }
      expect(told(at)).toEqual([["tls-peer-distrusted", other]]);
      expect(daemons[at].distrustedPeers).toEqual([
        expect.stringMatching(`^no connection to the master at ${other}: .*; issue the cert`),
      ]);
    }
    // Both authorities in the file of each master is one of the remedies.
    const files = [certificates.path("m1", "authority"), strangers.path("m2", "authority")];
    const both = files.map((file) => readFileSync(file, "utf8")).join("");
    for (const file of files) writeFileSync(file, both);
    for (const tls of daemons) await tls.reload();
    await peers[0]?.transport.probe(address(1), 5_000);
    expect(told(0).at(-1)).toEqual(["tls-peer-trusted", address(1)]);
    expect(daemons[0].distrustedPeers).toEqual([]);
  });

  it.each([
    ["required", "another CA"],
    ["required", "no TLS"],
    ["optional", "no TLS"],
  ] as const)(
    "causes no warning if a peer's old address is reused (TLS mode '%s', new server with %s)",
    async (mode, other) => {
      const strangers = new Certificates();
      ends.push(() => {
        strangers.remove();
      });
      const log = new FakeLog();
      const tls = await daemon(mode, log);
      const deps = { clock: systemClock, log: new FakeLog() };
      const otherTls = await strangers.openDaemonTls(
        other === "no TLS" ? "off" : "required",
        deps,
        "m2",
      );
      const formation = await members.clusterPeersOf(2);
      const [own, former] = [members.addressOf(formation, 0), members.addressOf(formation, 1)];
      const { transport } = await members.startMember(1, own, { security: tls.of("raft") });
      await members.startMember(2, former, { security: otherTls.of("raft") });
      const linesCount = log.lines.length;
      const [probed] = await Promise.allSettled([
        transport.probe(former, 5_000, { isFormerAddress: true }),
      ]);
      expect(probed.status).toBe(mode === "optional" ? "fulfilled" : "rejected");
      expect(log.lines.slice(linesCount)).toEqual([]);
      expect(tls.distrustedPeers).toEqual([]);
    },
  );

  it("does not fall back to plain text if the peer's certificate is revoked", async () => {
    const log = new FakeLog();
    const one = await certificates.openDaemonTls("optional", { clock: systemClock, log });
    // Its certificate was revoked since, which this member knows and the other one does not.
    const two = await certificates.openDaemonTls(
      "optional",
      { clock: systemClock, log },
      "revoked",
    );
    const [first = 0, second = 0] = await freePorts(2);
    const asker = await members.startMember(1, `127.0.0.1:${String(first)}`, {
      security: one.of("raft"),
    });
    await members.startMember(2, `127.0.0.1:${String(second)}`, { security: two.of("raft") });
    const probe = asker.transport.probe(`127.0.0.1:${String(second)}`, 2_000);
    await expect(probe).rejects.toThrow(/its certificate was revoked/);
    expect(log.lines.map(({ fields }) => fields.event)).not.toContain("tls-plain-peer");
  });
});
