/** Classes of vulnerabilities that come with TLS, tried at each listener of a daemon. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectSecured, type TLSSocket } from "node:tls";

import { afterAll, afterEach, describe, expect, it } from "vitest";

import { systemClock } from "../../../src/common/host/system-clock.js";
import {
  halfOpenPerHostCountMax,
  tlsHandshakeMsMax,
} from "../../../src/common/security/tls/limits.js";
import { settingsFrame } from "../../../src/common/net/http2/frames.js";
import { preface } from "../../support/net/http2/raw-client.js";
import { eventually } from "../../support/processes.js";
import { FakeLog } from "../../support/api/grpc-harness.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { Certificates, type Holder } from "../../support/security/tls/certificates.js";
import { tryConnect } from "../../support/security/tls/try-connect.js";
import {
  startTlsListener,
  type RunningListener,
} from "../../support/security/tls/start-listener.js";
import * as members from "../../support/net/peers/members.js";

const certificates = new Certificates();
const ends: (() => unknown)[] = [];

afterAll(() => {
  certificates.remove();
});

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
  await members.closeMembers();
});

const kinds = ["members", "gRPC", "HTTP"] as const;

async function listener(
  kind: (typeof kinds)[number],
  clock = systemClock,
): Promise<RunningListener> {
  const tls = await certificates.openDaemonTls("required", { clock, log: new FakeLog() });
  return startTlsListener(kind, tls, (end) => ends.push(end));
}

/** Connects with a certificate, and with the session of an earlier connection if there is one. */
async function open(
  { port, protocol }: RunningListener,
  holder: Holder,
  session?: Buffer,
): Promise<TLSSocket> {
  const socket = connectSecured({
    host: "127.0.0.1",
    port,
    ...certificates.clientCredentials(holder),
    ...(session && { session }),
    ALPNProtocols: [protocol === "http" ? "http/1.1" : "h2"],
  });
  socket.on("error", () => undefined);
  ends.push(() => socket.destroy());
  await once(socket, "secureConnect");
  return socket;
}

const ports = kinds.map((kind) => [kind === "members" ? "Raft" : kind, kind] as const);

describe.each(ports)("TLS on the %s port", (_, kind) => {
  // They all have the same way in.
  const count = kind === "gRPC" ? 2000 : 200;
  it(`${String(count)} stalled handshakes block no other client`, async () => {
    const clock = new VirtualClock();
    const running = await listener(kind, clock);
    // Silent, and with the beginnings of a handshake, a request, and a plain connection of members.
    const beginnings = [
      "",
      "\x16\x03\x01",
      "\x16\x03\x01\x02\x00\x01",
      "GET / HT",
      "PRI",
      "\xd1QD",
    ];
    const silent: Socket[] = [];
    for (let n = 0; n < count; n += 1) {
      const socket = connect(running.port, "127.0.0.1");
      socket.on("error", () => undefined);
      silent.push(socket);
      ends.push(() => socket.destroy());
      socket.write(Buffer.from(beginnings[n % beginnings.length] ?? "", "latin1"));
      if (n % 100 === 99) await once(socket, "connect").catch(() => undefined);
    }
    expect(
      await tryConnect(running.port, running.protocol, certificates.clientCredentials("m2")),
    ).toBe("served");
    const isOpen = (socket: Socket): boolean => !socket.destroyed;
    await eventually(
      "the oldest have made room",
      () => silent.filter(isOpen).length <= halfOpenPerHostCountMax || undefined,
    );
    clock.advanceSync(tlsHandshakeMsMax);
    await eventually("all are over", () => !silent.some(isOpen) || undefined);
  });

  it("a client certificate from another CA is rejected", async () => {
    const { port, protocol } = await listener(kind);
    expect(await tryConnect(port, protocol, certificates.clientCredentials("stranger"))).toBe(
      "refused",
    );
    expect(await tryConnect(port, protocol, certificates.clientCredentials("m2"))).toBe("served");
  });

  it("no TLS session is resumed, because that would skip the certificate check", async () => {
    const running = await listener(kind);
    const first = await open(running, "m2");
    let session = first.getSession();
    first.on("session", (ticket) => {
      session = ticket;
    });
    // Tickets would come with the first data that the server sends.
    first.write(
      running.protocol === "http"
        ? "GET /livez HTTP/1.1\r\nhost: a\r\n\r\n"
        : Buffer.concat([preface, settingsFrame([])]),
    );
    await once(first, "data");
    const again = await open(running, "m2", session);
    expect(again.isSessionReused()).toBe(false);
  });
});

describe("the Raft port", () => {
  it.each(["client", "node"] as const)(
    "rejects a non-master certificate (role: %s), even with a TLS session from the gRPC port",
    async (holder) => {
      const api = await listener("gRPC");
      const allowed = await open(api, holder);
      await once(allowed, "data");
      const port = await listener("members");
      for (const session of [undefined, allowed.getSession()]) {
        const refused = await open(port, holder, session);
        expect(refused.isSessionReused()).toBe(false);
        const answers: Buffer[] = [];
        refused.on("data", (bytes: Buffer) => answers.push(bytes));
        if (!refused.closed) await once(refused, "close");
        expect(answers).toEqual([]);
      }
      expect(await tryConnect(port.port, "http2", certificates.clientCredentials(holder))).toBe(
        "refused",
      );
      expect(await tryConnect(port.port, "http2", certificates.clientCredentials("m2"))).toBe(
        "served",
      );
    },
  );
});
