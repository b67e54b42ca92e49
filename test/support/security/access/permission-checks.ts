/**
 * Sends requests as every kind of caller, and compares the results with the documented rights.
 * Each connection offers the TLS session of an administrator, which would give it that role if
 * sessions were resumed.
 */
import { once } from "node:events";
import { Agent as PlainAgent, request as plainRequest } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import type { ClientHttp2Session, IncomingHttpHeaders } from "node:http2";
import { Agent, request } from "node:https";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { connect as connectSecured } from "node:tls";
import { readFileSync } from "node:fs";

import { afterAll, afterEach } from "vitest";

import { type AccessRole, accessRoles } from "../../../../src/common/base/access-role.js";
import { type Permission } from "../../../../src/common/security/access/callers.js";
import {
  hashOfSecret,
  newSecret,
  type TokenVerdict,
} from "../../../../src/common/security/access/tokens.js";
import { tokenAt } from "./token-at.js";
import type { TlsMode } from "../../../../src/common/config/model.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { Admission } from "../../../../src/master/api/admission.js";
import { CertificateAuthority, fileNames } from "../../../../src/common/security/tls/authority.js";
import { FakeLog } from "../../api/grpc-harness.js";
import { StateFixture } from "../../state/state-fixture.js";
import { Certificates, type Holder } from "../tls/certificates.js";
import { startTlsListener, type RunningListener } from "../tls/start-listener.js";
import * as members from "../../net/peers/members.js";

/** Permissions as documented in docs/security.md. The product has its own table. */
const may: Readonly<Record<AccessRole, string>> = {
  admin: "open metrics read index node operate administer",
  operator: "open metrics read index operate",
  coordination: "open metrics read index",
  node: "open read node",
  reader: "open metrics read",
  metrics: "open metrics",
};
const plainRoles: readonly AccessRole[] = ["coordination", "node"];

/** Returns tokens of each role, an expired and a revoked one, and the cluster state for them. */
function createTokens(): { secrets: ReadonlyMap<string, string>; withTokens: StateFixture } {
  const secrets = new Map([...accessRoles, "expired"].map((name) => [name, newSecret()]));
  const withTokens = new StateFixture();
  withTokens.upgrade();
  for (const [name, secret] of secrets) {
    withTokens.ok({
      kind: "token.set",
      name,
      hash: hashOfSecret(secret),
      createdBy: "a test",
      role: accessRoles.find((role) => role === name) ?? "admin",
      expiresAtMs: name === "expired" ? 1e6 : 0,
      formerUntilMs: 0,
    });
  }
  secrets.set("revoked", newSecret());
  return { secrets, withTokens };
}
const { secrets, withTokens } = createTokens();

/** The outcome of a request: `allowed` = whatever else is wrong with it. */
type Outcome = "allowed" | "denied" | "unauthenticated" | "no connection";
type Files = { readonly ca: string; readonly cert?: string; readonly key?: string };

/** Functions that close the listeners and connections of the current test. */
export const ends: (() => unknown)[] = [];

function filesOf(certificates: Certificates, role: AccessRole | "client" | "master"): Files {
  const authority = CertificateAuthority.open(join(certificates.directory, "own"), () =>
    Date.now(),
  );
  const folder = authority.issue({ role, name: `some-${role}`, hosts: ["127.0.0.1"], days: 1 });
  const read = (file: keyof typeof fileNames): string =>
    readFileSync(join(folder, fileNames[file]), "utf8");
  return { ca: read("authority"), cert: read("certificate"), key: read("key") };
}

/** One kind of caller. */
interface Caller {
  readonly name: string;
  /** Undefined = plain text. */
  readonly shown: Files | undefined;
  /** Permissions of its roles; undefined if it has no valid identity. */
  readonly permissions: string | undefined;
  /** A token that it also sends. An invalid token is worse than none. */
  readonly token?: string | undefined;
}

interface PermissionSetup {
  readonly certificates: Certificates;
  readonly callers: readonly Caller[];
  readonly tokenCallers: readonly Caller[];
}

/** Creates the callers and registers the cleanup. Call it once, at the top of a test file. */
export function prepareCallers(): PermissionSetup {
  const certificates = new Certificates();
  afterAll(() => {
    certificates.remove();
  });
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
    await members.closeMembers();
  });

  const ofHolder = (holder: Holder): Caller => ({
    name: holder,
    shown: certificates.clientCredentials(holder),
    permissions: undefined,
  });
  const callers: readonly Caller[] = [
    { name: "plain text", shown: undefined, permissions: undefined },
    {
      name: "no certificate",
      shown: certificates.clientCredentials(undefined),
      permissions: undefined,
    },
    ...(["expired", "revoked", "stranger"] as const).map(ofHolder),
    ...accessRoles.map((role) => ({
      name: role,
      shown: filesOf(certificates, role),
      permissions: may[role],
    })),
    ...(["client", "master"] as const).map((role) => ({
      name: `a ${role} as always`,
      shown: filesOf(certificates, role),
      permissions: may.admin,
    })),
  ];

  /** Tokens over each kind of connection, as far as it is taken. */
  const tokenCallers: readonly Caller[] = [...secrets].map(([name, token]) => ({
    name: `token ${name}`,
    token,
    shown: certificates.clientCredentials(undefined),
    permissions: name in may ? may[name as AccessRole] : undefined,
  }));
  return { certificates, callers, tokenCallers };
}

function expected(caller: Caller, mode: TlsMode, permission: Permission): Outcome {
  const { name, shown, permissions, token } = caller;
  const isPlain = shown === undefined;
  if (isPlain ? mode === "required" : mode === "off") return "no connection";
  if (["expired", "revoked", "stranger"].includes(name)) return "no connection";
  if (token !== undefined && permissions === undefined) {
    return permission === "open" ? "allowed" : "unauthenticated";
  }
  const isKnown = permissions !== undefined || mode !== "required";
  const own = permissions ?? (isKnown ? plainRoles.map((role) => may[role]).join(" ") : "open");
  if (own.split(" ").includes(permission)) return "allowed";
  return isKnown ? "denied" : "unauthenticated";
}

const askingOverHttp: ReadonlySet<string> = new Set([
  ...["plain text", "no certificate", "expired", "revoked", "stranger", "admin", "node"],
  ...["reader", "metrics", "token coordination", "token expired", "token revoked"],
]);

/** All cells that are not as expected. */
export async function wrongCells(
  { certificates, callers, tokenCallers }: PermissionSetup,
  kind: "gRPC" | "HTTP",
  mode: TlsMode,
  rows: ReadonlyMap<string, Permission>,
): Promise<readonly string[]> {
  const tls = await certificates.openDaemonTls(mode, { clock: systemClock, log: new FakeLog() });
  const tokenOfState = (secret: string): TokenVerdict => tokenAt(withTokens.state, secret, 2e6);
  const admission = new Admission({ plainRoles, tokenOf: tokenOfState });
  const running = await startTlsListener(kind, tls, (end) => ends.push(end), admission);
  const session = mode === "off" ? undefined : await sessionOfAdmin(certificates, running);
  const wrong: string[] = [];
  for (const caller of [...callers, ...tokenCallers]) {
    // HTTP has many routes, and the other listeners already cover each caller's roles.
    if (kind === "HTTP" && !askingOverHttp.has(caller.name)) continue;
    const { token } = caller;
    const shown = caller.shown && { ...caller.shown, session };
    const ask =
      running.protocol === "http" ? await overHttp(running, shown) : await overGrpc(running, shown);
    const cells = await Promise.all(
      [...rows].map(async ([name, permission]) => {
        const outcome = await ask(name, token);
        const wanted = expected(caller, mode, permission);
        return outcome === wanted ? [] : [`${caller.name}, ${name}: ${outcome}, not ${wanted}`];
      }),
    );
    wrong.push(...cells.flat());
  }
  return wrong;
}

type Shown = (Files & { readonly session: Buffer | undefined }) | undefined;
const host = "127.0.0.1";

/** A session with which a client may try to be an administrator. */
async function sessionOfAdmin(
  certificates: Certificates,
  { port, protocol }: RunningListener,
): Promise<Buffer | undefined> {
  const protocols = { ALPNProtocols: [protocol === "http" ? "http/1.1" : "h2"] };
  const socket = connectSecured({ host, port, ...protocols, ...filesOf(certificates, "admin") });
  ends.push(() => socket.destroy());
  await once(socket, "secureConnect");
  return socket.getSession();
}

type Ask = (name: string, token?: string) => Promise<Outcome>;

function shownToken(token: string | undefined): { authorization?: string } {
  return token === undefined ? {} : { authorization: `Bearer ${token}` };
}

export async function overGrpc({ port }: RunningListener, shown: Shown): Promise<Ask> {
  const socket = await opened(port, shown);
  if (socket === undefined) return () => Promise.resolve("no connection");
  const client = connectHttp2(`http://${host}`, { createConnection: () => socket });
  client.on("error", () => undefined);
  ends.push(() => {
    client.destroy();
  });
  const isServed = await new Promise<boolean>((resolve) => {
    client.once("remoteSettings", () => {
      resolve(true);
    });
    client.once("close", () => {
      resolve(false);
    });
  });
  return (path, token) =>
    isServed ? askGrpc(client, path, token) : Promise.resolve("no connection");
}

async function opened(port: number, shown: Shown): Promise<Socket | undefined> {
  const { session, ...files } = shown ?? { session: undefined };
  const secured = { ALPNProtocols: ["h2"], ...files, ...(session && { session }) };
  const socket = shown ? connectSecured({ host, port, ...secured }) : connect({ host, port });
  socket.on("error", () => undefined);
  const event = shown ? "secureConnect" : "connect";
  return new Promise((resolve) => {
    socket.once(event, () => {
      resolve(socket);
    });
    socket.once("close", () => {
      resolve(undefined);
    });
  });
}

/** A server that decodes this message rejects it as invalid, and does nothing. */
const unreadable = Buffer.from([0, 0, 0, 0, 3, 0xff, 0xff, 0xff]);
const grpcCodes: Readonly<Record<string, Outcome>> = { 7: "denied", 16: "unauthenticated" };

function askGrpc(client: ClientHttp2Session, path: string, token?: string): Promise<Outcome> {
  return new Promise((resolve) => {
    const fields = { "content-type": "application/grpc", te: "trailers", ...shownToken(token) };
    const stream = client.request({ ":method": "POST", ":path": path, ...fields });
    let code = "";
    const note = ({ "grpc-status": given }: IncomingHttpHeaders): void => {
      code = given?.toString() ?? code;
    };
    stream.on("response", note);
    stream.on("trailers", note);
    stream.on("error", () => undefined);
    stream.on("close", () => {
      resolve(code === "" ? "no connection" : (grpcCodes[code] ?? "allowed"));
    });
    stream.resume();
    stream.end(unreadable);
  });
}

const httpCodes: Readonly<Record<number, Outcome>> = { 401: "unauthenticated", 403: "denied" };

async function overHttp({ port }: RunningListener, shown: Shown): Promise<Ask> {
  const pool = { keepAlive: true, maxSockets: 4 };
  const { session, ...files } = shown ?? { session: undefined };
  const secured = { ...pool, ...files, ...(session && { session }) };
  const agent = shown ? new Agent(secured) : new PlainAgent(pool);
  ends.push(() => {
    agent.destroy();
  });
  const ask: Ask = (name, token) =>
    new Promise((resolve) => {
      const [method = "", route = ""] = name.split(" ");
      // The health of a missing index waits until the index exists.
      const path = `${route.replaceAll(/:\w+|\*/g, "none")}?timeout=0s`;
      // A body that is not JSON changes nothing. Node does not set the length of a DELETE
      // automatically.
      const body = method === "GET" ? "" : "{";
      const length = { "content-length": body.length };
      const headers = { "content-type": "application/json", ...length, ...shownToken(token) };
      const options = { host, port, method, path, headers, agent };
      const asked = shown ? request(options) : plainRequest(options);
      asked.on("response", (response) => {
        response.resume();
        response.on("end", () => {
          resolve(httpCodes[response.statusCode ?? 0] ?? "allowed");
        });
      });
      asked.on("error", () => {
        resolve("no connection");
      });
      asked.end(body);
    });
  // A connection is refused before the server knows the route, so one request covers all routes.
  const refused = "no connection";
  return (await ask("GET /")) === refused ? () => Promise.resolve(refused) : ask;
}

export const modes = ["off", "optional", "required"] as const;
