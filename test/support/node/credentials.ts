/** Certificates and tokens for the master, the data nodes and the clients of a cluster. */
import { readFileSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request as httpRequest } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { ChannelCredentials } from "@grpc/grpc-js";

import { accessRoles, type LimitedRole } from "../../../src/common/base/access-role.js";
import { CertificateAuthority, fileNames } from "../../../src/common/security/tls/authority.js";
import type { Role } from "../../../src/common/security/tls/identity.js";
import { type AdminRun, runAdmin } from "../admin-program.js";
import { ProcessCluster, type StartedNode } from "../process-cluster.js";
import { eventually } from "../processes.js";

export interface TestClient {
  readonly name: string;
  /** Role that the client's certificate or token grants. Undefined if it has no valid one. */
  readonly role: Role | undefined;
  readonly hasCertificate: boolean;
  /** HTTPS agent. Undefined if the client does not use TLS. */
  readonly agent: Agent | undefined;
  readonly grpcCredentials: ChannelCredentials;
  readonly headers: Readonly<Record<string, string>>;
}

/** The master's setting `tls.mode`. */
export type TlsMode = "off" | "optional" | "required";

class Credentials {
  readonly tokenSecrets: Map<Role, string> = new Map();
  readonly #caFolder: string;

  constructor(caFolder: string) {
    this.#caFolder = caFolder;
    CertificateAuthority.create(caFolder, "quidditch-cluster", Date.now);
  }

  /** Issues a certificate, and returns file paths. `revoked` is the CA's revocation list. */
  issue(role: Role, name: string): Record<"ca" | "cert" | "key" | "revoked", string> {
    // 40 days avoid the warning that a certificate expires within 30 days.
    const request = { role, name, hosts: ["127.0.0.1", "localhost"], days: 40 };
    CertificateAuthority.open(this.#caFolder, Date.now).issue(request);
    const pathOf = (file: string): string => join(this.#caFolder, name, file);
    const { authority, certificate, key, revoked } = fileNames;
    return {
      ca: pathOf(authority),
      cert: pathOf(certificate),
      key: pathOf(key),
      revoked: join(this.#caFolder, revoked),
    };
  }

  revoke(name: string): void {
    CertificateAuthority.open(this.#caFolder, Date.now).revoke(name);
  }

  /** Creates a client. With `role`, it presents a certificate of that role. */
  client(name: string, hasTls: boolean, role?: Role): TestClient {
    const common = { name, role, hasCertificate: role !== undefined, headers: {} };
    if (!hasTls)
      return { ...common, agent: undefined, grpcCredentials: ChannelCredentials.createInsecure() };
    // Without a role, only the CA file is used, so the role "metrics" is an arbitrary choice.
    const paths = this.issue(role ?? "metrics", name);
    const ca = readFileSync(paths.ca);
    const identity = role && { cert: readFileSync(paths.cert), key: readFileSync(paths.key) };
    const agent = new Agent({ ca, ...identity, keepAlive: true });
    return {
      ...common,
      agent,
      grpcCredentials: ChannelCredentials.createSsl(ca, identity?.key, identity?.cert),
    };
  }

  /** Returns one client for the token of each role, and one with an unknown token. */
  tokenClients(hasTls: boolean): TestClient[] {
    const anonymous = this.client("anonymous", hasTls);
    const unknownSecret = `qm_${"x".repeat(43)}`; // Has the format of a real secret.
    const secrets = [...this.tokenSecrets, [undefined, unknownSecret] as const];
    return secrets.map(([role, secret]) => {
      const headers = { authorization: `Bearer ${secret}` };
      return { ...anonymous, name: `${role ?? "unknown"}-token`, role, headers };
    });
  }
}

export interface SecuritySetup {
  readonly cluster: ProcessCluster;
  readonly credentials: Credentials;
  readonly auditFile: string;
  /** Runs quidditch-admin with the role `admin`. */
  readonly admin: (...args: string[]) => Promise<AdminRun>;
}

/** Starts one master, with `settings` added to its configuration. Creates a token per role. */
export async function startSecured(mode: TlsMode, settings: object = {}): Promise<SecuritySetup> {
  return secure(await ProcessCluster.create(1), mode, settings);
}

/** Like {@link startSecured}, with any number of prepared masters. */
export async function secure(
  cluster: ProcessCluster,
  mode: TlsMode,
  settings: object = {},
): Promise<SecuritySetup> {
  const credentials = new Credentials(join(cluster.directory, "tls"));
  const auditFile = join(cluster.directory, "audit.log");
  for (const master of cluster.masters) {
    const { ca, cert, key, revoked } = credentials.issue("master", master.name);
    const tls = { mode, ca_file: ca, cert_file: cert, key_file: key, revoked_file: revoked };
    const configFile = join(cluster.directory, `${master.name}.json`);
    const config = { ...(mode !== "off" && { tls }), audit: { file: auditFile } };
    writeFileSync(configFile, JSON.stringify({ ...config, ...settings }));
    master.start(["--config", configFile]);
  }
  const { ca, cert, key } = credentials.issue("admin", "setup");
  const tlsFlags = mode === "off" ? [] : ["--ca", ca, "--cert", cert, "--key", key];
  const admin: SecuritySetup["admin"] = (...args) =>
    runAdmin("--endpoint", cluster.grpcAddress(0), ...tlsFlags, ...args);
  const tryAsAdmin = (...args: string[]): Promise<string | undefined> =>
    admin(...args).then(({ code, stdout }) => (code === 0 ? stdout : undefined));
  const noDiskLimits = "cluster.routing.allocation.disk.threshold_enabled=false";
  const putSettings = (): Promise<unknown> => tryAsAdmin("settings", "set", noDiskLimits);
  await eventually("the master is ready", putSettings, 60_000);
  const tokenCreations = accessRoles.map(async (role) => {
    const output = await tryAsAdmin("token", "create", `${role}-token`, "--role", role);
    const secret = /qm_\S+/.exec(output ?? "")?.[0] ?? ""; // Each secret starts with "qm_".
    credentials.tokenSecrets.set(role, secret);
  });
  await Promise.all(tokenCreations);
  return { cluster, credentials, auditFile, admin };
}

export async function addSecuredNode(
  { cluster, credentials }: SecuritySetup,
  nodeId: string,
  hasTls: boolean,
  flags: readonly string[] = [],
): Promise<StartedNode> {
  const { ca, cert, key } = credentials.issue("node", nodeId);
  const tlsFlags = hasTls ? ["--ca", ca, "--cert", cert, "--key", key] : [];
  const node = await cluster.launch(nodeId, [...tlsFlags, ...flags]);
  const client = credentials.client("probe", hasTls);
  const checkReady = async (): Promise<true | undefined> =>
    (await sendAs(client, node, "GET /ready")).status === 200 || undefined;
  await eventually(`${nodeId} is ready`, checkReady, 60_000);
  return node;
}

/** Sends a request such as `GET /ready`, with TLS if the client has an agent. */
export async function sendAs(
  client: Pick<TestClient, "agent" | "headers">,
  { url }: Pick<StartedNode, "url">,
  route: string,
  body?: object,
): Promise<{ readonly status: number; readonly text: string }> {
  const [method, path] = route.split(" ");
  const { agent } = client;
  const headers = { ...client.headers, ...(body && { "content-type": "application/json" }) };
  const options = { host: "127.0.0.1", port: new URL(url).port, method, path, headers, agent };
  const request = agent ? httpsRequest(options) : httpRequest(options);
  request.end(body && JSON.stringify(body));
  const [response] = (await once(request, "response")) as [IncomingMessage];
  return { status: response.statusCode ?? 0, text: await text(response) };
}

/** Creates a limited token, and returns its secret. */
export async function createLimitedToken(
  { admin }: Pick<SecuritySetup, "admin">,
  role: LimitedRole,
  ...indices: readonly string[]
): Promise<string> {
  const flags = ["--role", role, ...indices.flatMap((index) => ["--index", index])];
  const { stdout, stderr } = await admin("token", "create", `limited-${role}`, ...flags);
  const secret = /qm_\S+/.exec(stdout)?.[0];
  if (secret === undefined) throw new Error(`no token was created: ${stderr}`);
  return secret;
}
