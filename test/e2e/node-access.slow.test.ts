/** Every route and method of quidditch-node, with every role, with and without TLS. */
import { readFileSync } from "node:fs";

import { Client, Metadata, type MethodDefinition, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { routes as masterRoutes } from "../../src/master/api/http/routes.js";
import { wire } from "../../src/common/net/protocol/load.js";
import {
  replicationService,
  stateService,
  taskService,
} from "../../src/node/library/replication/messages.js";
import { type Role, roles } from "../../src/common/security/tls/identity.js";
import { routes } from "../../src/node/server/http/routes.js";
import type { StartedNode } from "../support/process-cluster.js";
import {
  sendAs,
  addSecuredNode,
  createLimitedToken,
  startSecured,
  type SecuritySetup,
  type TestClient,
} from "../support/node/credentials.js";
import { eventually } from "../support/processes.js";
import { limitedRoles } from "../../src/common/base/access-role.js";

/** The table in docs/security.md. */
const admins: readonly Role[] = ["admin", "master", "client"];
const writers: readonly Role[] = [...admins, "operator", "coordination"];
const readers: readonly Role[] = [...writers, "reader"];
const stateReaders: readonly Role[] = [...readers, "node"];

function rolesOfRoute(line: string): readonly Role[] {
  if (line.endsWith("/metrics")) return [...readers, "metrics"];
  if (/_refresh|_flush|_data_stream/.test(line)) return stateReaders;
  return /^(GET|HEAD)|_m?search|_count|_mget|_validate|_field_caps|_analyze/.test(line)
    ? readers
    : writers;
}

/** A node cannot call a master on behalf of the certificate of a master or another node. */
function isPassedOn({ hasCertificate, role }: TestClient): boolean {
  return !hasCertificate || !["master", "node"].includes(role ?? "");
}

const documentRoles: Readonly<Record<string, readonly Role[]>> = {
  ...{ IndexDocument: writers, DeleteDocument: writers, BulkIndex: writers },
  ...{ GetDocument: readers, Search: readers, Count: readers },
};

const lines = [
  "GET /metrics",
  ...routes.flatMap(({ methods, paths }) =>
    (methods.includes("GET") ? [...methods, "HEAD"] : methods).flatMap((method) =>
      paths.map((path) => `${method} ${path.replaceAll(/:\w+/g, "x")}`),
    ),
  ),
];

/** One route of a master for each permission. */
const forwardedLines = [...new Map(masterRoutes.map((one) => [one.permission, one])).values()].map(
  ({ methods, paths }) => `${methods[0]} ${paths[0]?.replaceAll(/:\w+/g, "x")}`,
);

const methods = [wire.DataService, replicationService, stateService, taskService].flatMap(
  ({ service }) => Object.values<unknown>(service),
) as MethodDefinition<object, object>[];

const masterMethods = Object.entries(wire)
  .filter(([name]) => !/^(Data|Document|Fault|Peer)Service$/.test(name))
  .flatMap(([, { service }]) => Object.values<unknown>(service)) as typeof methods;

function nameOf({ path }: Pick<MethodDefinition<object, object>, "path">): string {
  return path.replace("/quidditch.data.DataService/", "");
}

function rolesOfMethod(name: string): readonly Role[] {
  if (name.includes("replication")) return [...admins, "node"];
  const isOrder =
    /^(Create|Update|Delete)Shard|GetNodeStats|StoreIndex|DescribeIndex|CompareCopy/.test(name) ||
    /CallRepository|SyncSnapshots/.test(name);
  return documentRoles[name] ?? (isOrder ? admins : stateReaders);
}

async function isAllowedRoute(
  client: TestClient,
  to: Pick<StartedNode, "url">,
  line: string,
): Promise<boolean> {
  const response = await sendAs(client, to, line);
  expect(response.status, `${line}: ${response.text}`).toBeLessThan(500);
  return ![401, 403].includes(response.status);
}

async function allowedRoutes(client: TestClient, node: StartedNode): Promise<string[]> {
  const allowed: string[] = [];
  for (const line of lines) if (await isAllowedRoute(client, node, line)) allowed.push(line);
  return allowed;
}

/** Sends empty requests, which a handler rejects with another status than a denial. */
async function allowedMethods(
  client: TestClient,
  node: Pick<StartedNode, "grpcAddress">,
  tried: typeof methods = methods,
): Promise<string[]> {
  const channel = new Client(
    node.grpcAddress.replace("127.0.0.1", "localhost"),
    client.grpcCredentials,
  );
  const calls = tried.map(({ path }) => {
    const metadata = Metadata.fromHttp2Headers(client.headers);
    const same = (bytes: Buffer): Buffer => bytes;
    return new Promise<status | undefined>((resolve) => {
      channel.makeUnaryRequest(path, same, same, Buffer.alloc(0), metadata, (error) => {
        resolve(error?.code);
      });
    });
  });
  const codes = await Promise.all(calls);
  channel.close();
  const denials = [status.UNAUTHENTICATED, status.PERMISSION_DENIED, status.UNAVAILABLE];
  return tried.filter((_, at) => !denials.includes(codes[at] ?? status.OK)).map(nameOf);
}

function having(role: Role | undefined, rolesOf: (name: string) => readonly Role[]) {
  return (name: string): boolean => role !== undefined && rolesOf(name).includes(role);
}

function auditLinesOf(secured: SecuritySetup): object[] {
  const texts = readFileSync(secured.auditFile, "utf8").trim().split("\n");
  return texts.map((text) => JSON.parse(text) as object);
}

describe("data nodes with TLS", () => {
  let secured: SecuritySetup;
  let node: StartedNode;
  let clients: TestClient[];

  beforeAll(async () => {
    secured = await startSecured("required");
    node = await addSecuredNode(secured, "n1", true);
    const certified = roles.map((role) => secured.credentials.client(`a-${role}`, true, role));
    clients = [
      ...certified,
      ...secured.credentials.tokenClients(true),
      secured.credentials.client("nobody", true),
    ];
  });

  afterAll(() => secured.cluster.close());

  it.each(limitedRoles)("and masters deny each gRPC method to a limited %s", async (role) => {
    const authorization = `Bearer ${await createLimitedToken(secured, role, "*")}`;
    const client = {
      ...secured.credentials.client(role + "-only", true),
      headers: { authorization },
    };
    expect((await sendAs(client, node, "GET /")).status).toBe(200);
    expect(await allowedMethods(client, node)).toEqual([]);
    const master = { grpcAddress: secured.cluster.grpcAddress(0) };
    expect(await allowedMethods(client, master, masterMethods)).toEqual([]);
    const name = `limited-${role}`;
    await eventually("the audit log names the token", () => {
      expect(auditLinesOf(secured)).toMatchObject(
        expect.arrayContaining([
          expect.objectContaining({ on: { name, role, indices: ["*"] } }),
          expect.objectContaining({ caller: name, roles: [role] }),
        ]) as object,
      );
      return true;
    });
  });

  it("each HTTP route allows exactly the documented roles", async () => {
    for (const client of clients) {
      // The statistics of data streams come from a master.
      const reachable = lines.filter((one) => isPassedOn(client) || !one.includes("_data_stream"));
      const expected = reachable.filter(having(client.role, rolesOfRoute));
      expect(await allowedRoutes(client, node), client.name).toEqual(expected);
      expect((await sendAs(client, node, "GET /ready")).status).toBe(200);
    }
  });

  it("each gRPC method allows only its documented roles and kinds of credentials", async () => {
    for (const client of clients) {
      const names = methods.map(nameOf).filter(having(client.role, rolesOfMethod));
      const expected = names.filter((name) => client.hasCertificate || name in documentRoles);
      expect(await allowedMethods(client, node), client.name).toEqual(expected);
    }
  });

  it("a master authorizes a forwarded client request with that client's role", async () => {
    const master = secured.cluster.masterHttp();
    for (const client of clients) {
      for (const line of forwardedLines.filter((one) => !/livez|health|ready|metrics/.test(one))) {
        const isAllowed = isPassedOn(client) && (await isAllowedRoute(client, master, line));
        expect(await isAllowedRoute(client, node, line), `${client.name}: ${line}`).toBe(isAllowed);
      }
    }
  });

  it("a client cannot impersonate an admin with forged forwarding headers", async () => {
    const admin = secured.credentials.issue("admin", "victim");
    const chain = readFileSync(admin.cert, "utf8").replaceAll(/-----[^-]+-----|\s/g, "");
    const headers = { "quidditch-client": "1.2.3.4:5", "quidditch-client-certificates": chain };
    const reader = { ...secured.credentials.client("curious", true, "reader"), headers };
    for (const target of [node, secured.cluster.masterHttp()]) {
      expect((await sendAs(reader, target, "PUT /forged")).status).toBe(403);
    }
  });

  it("the audit log names the client whose write creates an index automatically", async () => {
    const token = secured.credentials.tokenClients(true).find(({ role }) => role === "operator");
    for (const client of [
      secured.credentials.client("ann", true, "coordination"),
      token ?? expect.fail(),
    ]) {
      expect((await sendAs(client, node, `PUT /of-${client.name}/_doc/1`, {})).status).toBe(201);
      const line = {
        ...{ caller: client.name, call: "PUT /:index", outcome: "allowed" },
        on_behalf_of: expect.stringMatching(/^127\.0\.0\.1:\d+$/) as unknown,
      };
      await expect
        .poll(() => auditLinesOf(secured), { timeout: 30_000 })
        .toContainEqual(expect.objectContaining(line));
    }
  });

  it("a request forwarded to a master gets 401 if the client certificate is revoked", async () => {
    const client = secured.credentials.client("leaver", true, "admin");
    expect((await sendAs(client, node, "GET /_cat/indices")).status).toBe(200);
    secured.credentials.revoke("leaver");
    secured.cluster.master(0).signal("SIGHUP");
    await eventually("the master rejects it", async () => {
      return (await sendAs(client, node, "GET /_cat/indices")).status === 401 || undefined;
    });
  });

  it("a client without a role is rejected before it sends a body", async () => {
    for (const client of clients.filter(({ role }) => role === undefined)) {
      const headers = { ...client.headers, "content-length": "1000", connection: "close" };
      for (const line of ["PUT /x", "POST /_bulk"]) {
        expect((await sendAs({ ...client, headers }, node, line)).status, client.name).toBe(401);
      }
    }
  });

  it("neither the HTTP port nor the gRPC port accepts plain text", async () => {
    const plain = secured.credentials.client("plain", false);
    expect(await allowedMethods(plain, node)).toEqual([]);
    await expect(sendAs(plain, node, "GET /ready")).rejects.toThrow();
  });
});

describe("a cluster in which TLS is optional", () => {
  let secured: SecuritySetup;

  beforeAll(async () => {
    secured = await startSecured("optional", {
      security: { plain_text_roles: ["node", "reader"] },
    });
  });

  afterAll(() => secured.cluster.close());

  const replication = methods.map(nameOf).filter((name) => name.includes("replication"));
  const cases = {
    none: [],
    coordination: ["IndexDocument", "GetDocument", "DeleteDocument", "Search", "Count"],
    node: replication,
  };

  it.each(Object.entries(cases))(
    "a data node limits plain-text clients to the configured permissions (permission set '%s')",
    async (role, expected) => {
      const flags = role === "none" ? [] : ["--plain-text-roles", role];
      const node = await addSecuredNode(secured, `for-${role}`, true, flags);
      expect(await allowedMethods(secured.credentials.client("plain", false), node)).toEqual(
        expected,
      );
    },
  );

  it("a data node without TLS limits anonymous clients to the roles that the masters' configuration grants them", async () => {
    const node = await addSecuredNode(secured, "plain-node", false);
    const client = secured.credentials.client("plain", false);
    expect(await allowedRoutes(client, node)).toEqual(lines.filter(having("reader", rolesOfRoute)));
    const allowed = (await allowedMethods(client, node)).filter((name) => name in documentRoles);
    expect(allowed).toEqual(["GetDocument", "Search", "Count"]);
    expect((await sendAs(client, node, "PUT /denied")).status).toBe(403);
  });
});

describe("data nodes without TLS", () => {
  let secured: SecuritySetup;
  let node: StartedNode;

  beforeAll(async () => {
    secured = await startSecured("off");
    node = await addSecuredNode(secured, "n1", false);
  });

  afterAll(() => secured.cluster.close());

  it("an anonymous client has full access to documents, but a client with a token is limited to its role", async () => {
    const anonymous = { ...secured.credentials.client("anonymous", false), role: "admin" } as const;
    for (const client of [anonymous, ...secured.credentials.tokenClients(false)]) {
      const expected = lines.filter(having(client.role, rolesOfRoute));
      expect(await allowedRoutes(client, node), client.name).toEqual(expected);
      const hasRole = having(client.role, rolesOfMethod);
      const names = methods.map(nameOf).filter((name) => !(name in documentRoles) || hasRole(name));
      expect(await allowedMethods(client, node), client.name).toEqual(names);
    }
  });

  const remoteHeaders = [
    ["an X-Forwarded-For header", { "x-forwarded-for": "192.0.2.1" }],
    ["an external host name in the Host header", { host: "search.example.org" }],
  ] as const;

  it.each(remoteHeaders)("a request with %s cannot create an index", async (_, headers) => {
    const client = { agent: undefined, headers };
    expect((await sendAs(client, secured.cluster.masterHttp(), "PUT /remote")).status).toBe(403);
    for (const line of ["PUT /remote", "PUT /remote/_doc/1"]) {
      const response = await sendAs(client, node, line, {});
      expect(response).toEqual({
        status: 403,
        text: expect.stringContaining("http_writes") as unknown,
      });
    }
  });

  it("a request with a foreign Origin header gets 403 on every route", async () => {
    const client = { agent: undefined, headers: { origin: "https://example.org" } };
    for (const line of [...lines, ...forwardedLines]) {
      expect((await sendAs(client, node, line)).status, line).toBe(403);
    }
  });
});
