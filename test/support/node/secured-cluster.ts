/** Runs a master and data nodes with TLS. Creates clients that have a certificate or a token. */
import { readFileSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request as httpRequest } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { type ChannelCredentials, credentials } from "@grpc/grpc-js";

import { accessRoles } from "../../../src/base/access-role.js";
import { CertificateAuthority, fileNames } from "../../../src/security/tls/authority.js";
import type { Role } from "../../../src/security/tls/identity.js";
import { runAdmin } from "../admin-program.js";
import { ProcessCluster } from "../process-cluster.js";
import { eventually } from "../processes.js";
import { NodeCluster, type StartedNode } from "./node-cluster.js";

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

export class SecuredCluster {
  readonly cluster: NodeCluster;
  readonly auditFile: string;
  readonly #caFolder: string;
  readonly #tokenSecrets = new Map<Role, string>();

  /** Starts one master, with `settings` added to its configuration. Creates a token per role. */
  static async start(mode: TlsMode, settings: object = {}): Promise<SecuredCluster> {
    const secured = new SecuredCluster(await ProcessCluster.create(1));
    const { masters } = secured.cluster;
    const { ca, cert, key, revoked } = secured.issue("master", "m1");
    const tls = { mode, ca_file: ca, cert_file: cert, key_file: key, revoked_file: revoked };
    const configFile = join(masters.directory, "master.json");
    const config = { ...(mode !== "off" && { tls }), audit: { file: secured.auditFile } };
    writeFileSync(configFile, JSON.stringify({ ...config, ...settings }));
    masters.startAll(["--config", configFile]);
    const admin = secured.issue("admin", "setup");
    const tlsFlags = mode === "off" ? [] : ["--ca", ca, "--cert", admin.cert, "--key", admin.key];
    const tryAsAdmin = (...args: string[]): Promise<string | undefined> =>
      runAdmin(...args, "--endpoint", masters.grpcAddress(0), ...tlsFlags).then(
        ({ code, stdout }) => (code === 0 ? stdout : undefined),
      );
    const noDiskLimits = "cluster.routing.allocation.disk.threshold_enabled=false";
    const putSettings = (): Promise<unknown> => tryAsAdmin("settings", "set", noDiskLimits);
    await eventually("the master is ready", putSettings, 60_000);
    const tokenCreations = accessRoles.map(async (role) => {
      const output = await tryAsAdmin("token", "create", `${role}-token`, "--role", role);
      const secret = /qm_\S+/.exec(output ?? "")?.[0] ?? ""; // Each secret starts with "qm_".
      secured.#tokenSecrets.set(role, secret);
    });
    await Promise.all(tokenCreations);
    return secured;
  }

  private constructor(masters: ProcessCluster) {
    this.cluster = new NodeCluster(masters);
    this.auditFile = join(masters.directory, "audit.log");
    this.#caFolder = join(masters.directory, "tls");
    CertificateAuthority.create(this.#caFolder, "quidditch-cluster", Date.now);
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

  async addNode(
    nodeId: string,
    hasTls: boolean,
    flags: readonly string[] = [],
  ): Promise<StartedNode> {
    const { ca, cert, key } = this.issue("node", nodeId);
    const tlsFlags = hasTls ? ["--ca", ca, "--cert", cert, "--key", key] : [];
    const node = await this.cluster.launch(nodeId, [...tlsFlags, ...flags]);
    const client = this.client("probe", hasTls);
    const checkReady = async (): Promise<true | undefined> =>
      (await sendAs(client, node, "GET /ready")).status === 200 || undefined;
    await eventually(`${nodeId} is ready`, checkReady, 60_000);
    return node;
  }

  /** Creates a client. With `role`, it presents a certificate of that role. */
  client(name: string, hasTls: boolean, role?: Role): TestClient {
    const common = { name, role, hasCertificate: role !== undefined, headers: {} };
    if (!hasTls)
      return { ...common, agent: undefined, grpcCredentials: credentials.createInsecure() };
    // Without a role, only the CA file is used, so the role "metrics" is an arbitrary choice.
    const paths = this.issue(role ?? "metrics", name);
    const ca = readFileSync(paths.ca);
    const identity = role && { cert: readFileSync(paths.cert), key: readFileSync(paths.key) };
    const agent = new Agent({ ca, ...identity, keepAlive: true });
    return {
      ...common,
      agent,
      grpcCredentials: credentials.createSsl(ca, identity?.key, identity?.cert),
    };
  }

  /** Returns one client for the token of each role, and one with an unknown token. */
  tokenClients(hasTls: boolean): TestClient[] {
    const anonymous = this.client("anonymous", hasTls);
    const unknownSecret = `qm_${"x".repeat(43)}`; // Has the format of a real secret.
    const secrets = [...this.#tokenSecrets, [undefined, unknownSecret] as const];
    return secrets.map(([role, secret]) => {
      const headers = { authorization: `Bearer ${secret}` };
      return { ...anonymous, name: `${role ?? "unknown"}-token`, role, headers };
    });
  }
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
