/**
 * Certificates from an intermediate CA, at each TLS server and from each TLS client of the product.
 */
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";

import {
  openNodeSecurity,
  type NodeSecurity,
} from "../../../../../src/node/library/network/node-tls.js";
import { systemClock as clock } from "../../../../../src/common/host/system-clock.js";
import { openDialer } from "../../../../../src/common/security/tls/dialer.js";
import type { DaemonTls } from "../../../../../src/master/daemon/daemon-tls.js";
import type {
  IncomingSecurity,
  OutgoingSecurity,
} from "../../../../../src/common/net/protocol/security.js";
import { FakeLog } from "../../../../support/api/grpc-harness.js";
import type { IssuedCertificate } from "../../../../support/security/tls/certificate-maker.js";
import {
  intermediateCa,
  masterCertificate,
  MasterFiles,
  rootCa,
} from "../../../../support/security/tls/master-files.js";

const master = masterCertificate({ issuer: intermediateCa });
const node = masterCertificate({ issuer: intermediateCa, uri: "quidditch://c/node/n1" });
const person = masterCertificate({ issuer: intermediateCa, uri: "quidditch://c/client/ann" });

function filesWith(ca: string, { cert, key }: IssuedCertificate, chain = ""): MasterFiles {
  const files = new MasterFiles();
  onTestFinished(() => {
    files.remove();
  });
  files.write({ ca, cert: cert + chain, key });
  return files;
}

async function openMaster(files: MasterFiles, log = new FakeLog()): Promise<DaemonTls> {
  const tls = await files.openDaemonTls({ clock, log });
  onTestFinished(() => {
    tls.close();
  });
  return tls;
}

function openClient(files: MasterFiles): Promise<OutgoingSecurity> {
  return openDialer(files.paths(), clock);
}

/** Connects, and returns what the server sends to a client that it accepts. */
async function greeting(
  server: IncomingSecurity | undefined,
  client: OutgoingSecurity | undefined,
  protocol = "h2",
): Promise<string> {
  const gate = server?.gate((connection) => connection.end("welcome"));
  const listener = createServer((socket) => gate?.take(socket)).listen(0, "127.0.0.1");
  await once(listener, "listening");
  onTestFinished(() => {
    gate?.close();
    listener.close();
  });
  const { port } = listener.address() as AddressInfo;
  const connection = client?.connect({ host: "127.0.0.1", port, ALPNProtocols: [protocol] });
  return connection === undefined ? "" : text(connection);
}

const placements: readonly (readonly [string, ca: string, chain: string])[] = [
  ["in the CA file", intermediateCa.cert, ""],
  ["appended to each certificate", rootCa.cert, intermediateCa.cert],
];

it.each(placements)(
  "masters, data nodes and clients connect over TLS if the intermediate CA is %s",
  async (_, ca, chain) => {
    const tls = await openMaster(filesWith(ca, master, chain));
    const ann = await openClient(filesWith(ca, person, chain));
    const paths = filesWith(ca, node, chain).paths();
    const ofNode: NodeSecurity = await openNodeSecurity(paths, "n1", new FakeLog());
    const connections = {
      "master to master": greeting(tls.of("raft"), tls.of("raft")),
      "follower to leader": greeting(tls.of("grpc"), tls.toLeader()),
      "admin program to master": greeting(tls.of("grpc"), ann),
      "admin program to HTTP port": greeting(tls.of("http"), ann, "http/1.1"),
      "data node to master": greeting(tls.of("grpc"), ofNode.masters),
      "master to data node": greeting(ofNode.own?.server, tls.toNode("n1")),
      "data node to data node": greeting(ofNode.own?.server, ofNode.own?.peers),
    };
    for (const [name, connection] of Object.entries(connections)) {
      expect([name, await connection]).toEqual([name, "welcome"]);
    }
  },
);

const masters: readonly (readonly [string, IssuedCertificate, chain: string, reason: RegExp])[] = [
  ["intermediate CA", master, intermediateCa.cert, /^the intermediate certificate is missing$/],
  ["root CA", masterCertificate(), "", /, or the intermediate certificate is missing$/],
];

it.each(masters)(
  "a master that is certified by the %s logs that a client's certificate chain is incomplete",
  async (_, own, chain, reason) => {
    const log = new FakeLog();
    const tls = await openMaster(filesWith(rootCa.cert, own, chain), log);
    const ann = await openClient(filesWith(rootCa.cert, person));
    await greeting(tls.of("grpc"), ann).catch(() => undefined);
    expect(log.lines.map(({ fields }) => fields)).toMatchObject([
      {
        event: "tls-refused",
        reason: expect.stringMatching(reason) as string,
        remedy: expect.stringContaining(
          "append the intermediate certificate to the file",
        ) as string,
      },
    ]);
  },
);
