/**
 * A cluster with allowed and forbidden indices, and one limited token for each role. Each forbidden
 * name, field and value contains `hush`, so that a response with any of them is easy to detect.
 */
import { expect } from "vitest";

import { type LimitedRole, limitedRoles } from "../../../src/common/base/access-role.js";
import { runAdminInProcess } from "../../support/cli/admin-in-process.js";
import { type JsonResponse, send } from "../../support/node/http-requests.js";
import type { ProcessCluster } from "../../support/process-cluster.js";

export interface Request {
  /** Method and path. */
  readonly route: string;
  readonly body?: unknown;
}

export interface Server {
  readonly url: string;
}

const allowedFlags = "--index shop-* --index orders --index logs";
const year = new Date().getUTCFullYear();
/** The second one begins with an allowed name. */
export const forbiddenIndices: readonly string[] = ["hush", "orders-hush", `hush-${year}`];
const forbiddenState = [...forbiddenIndices, "hush-closed", "logs-hush", ".ds-logs-hush-*"].join();
const settings = { number_of_shards: 1, number_of_replicas: 0 };
const stamp = { "@timestamp": "2026-03-14T09:30:00Z" };

export class Scene {
  readonly cluster: ProcessCluster;
  readonly secrets: Map<string, string> = new Map();

  constructor(cluster: ProcessCluster) {
    this.cluster = cluster;
  }

  async prepare(): Promise<void> {
    const templates = {
      streams: { index_patterns: ["logs"], data_stream: {} },
      "hush-streams": { index_patterns: ["logs-hush"], data_stream: {} },
      shops: { index_patterns: ["shop-*", "orders"] },
      "hush-shared": { index_patterns: ["shop-shared*", "hush*"], priority: 5 },
    };
    for (const [name, parts] of Object.entries(templates))
      await this.asAdmin(`PUT /_index_template/${name}`, { ...parts, template: { settings } });
    for (const name of [...forbiddenIndices, "hush-closed", "logs-hush"])
      await this.asAdmin(`PUT /${name}/_create/1`, { ...stamp, hush_field: "hush_value" });
    await this.asAdmin("POST /hush-closed/_close");
    await this.restoreAllowed();
    for (const role of limitedRoles) await this.createToken(role, role);
  }

  /** Undoes what a writer may do. */
  async restoreAllowed(): Promise<void> {
    const own = "shop-*,orders,logs?ignore_unavailable&allow_no_indices=true";
    const unblocked = { "index.blocks.*": null };
    await send(this.cluster.node(), `PUT /${own.replace("?", "/_settings?")}`, unblocked);
    await send(this.cluster.node(), `POST /${own.replace("?", "/_open?")}`);
    for (const name of ["shop-a", "orders", "logs"])
      await send(this.cluster.node(), `PUT /${name}/_create/1`, { ...stamp, note: "public" });
    const aliases = [
      ["shop-a", "shop-all"],
      ["shop-a", "alias-hush"],
      ["shop-a", "shop-mixed"],
      ["hush", "shop-mixed"],
      ["hush", "shop-trap"],
    ];
    const actions = aliases.map(([index, alias]) => ({ add: { index, alias } }));
    await this.asAdmin("POST /_aliases", { actions });
  }

  async createToken(name: string, role: LimitedRole, flags: string = allowedFlags): Promise<void> {
    const output = await this.admin(`token create ${name} --role ${role} ${flags}`.trim());
    this.secrets.set(name, /qm_\S+/.exec(output)?.[0] ?? "");
  }

  async admin(line: string): Promise<string> {
    const endpoint = ["--endpoint", this.cluster.grpcAddress(0)];
    const { code, stdout, stderr } = await runAdminInProcess(...endpoint, ...line.split(" "));
    expect(code, `${line}: ${stderr}`).toBe(0);
    return stdout;
  }

  /** The cluster has no TLS, so a request without a token has all rights. */
  async asAdmin<Body = unknown>(route: string, body?: unknown): Promise<Body> {
    const response = await send<Body>(this.cluster.node(), route, body);
    expect(response.status, `${route}: ${JSON.stringify(response.body)}`).toBeLessThan(300);
    return response.body;
  }

  /** Fails if the response has a forbidden word that the request lacks. */
  async as<Body = unknown>(
    token: string,
    { route, body }: Request,
    server: Server = this.cluster.node(),
  ): Promise<JsonResponse<Body>> {
    const authorization = `Basic ${btoa(`anyone:${this.secrets.get(token)}`)}`;
    const response = await send<Body>(server, route, body, { authorization });
    const text = JSON.stringify(response.body);
    const sent = `${route} ${decodeURIComponent(route)} ${JSON.stringify(body)}`;
    const known = sent.replaceAll(/\{now\/y\{yyyy\}\}/g, String(year));
    const revealed = text.match(/[\w.-]*hush[\w-]*/g)?.filter((word) => !known.includes(word));
    expect(revealed ?? [], `${token}: ${sent} revealed a name: ${text}`).toEqual([]);
    expect([500, 503], `${token}: ${sent}: ${text}`).not.toContain(response.status);
    return response;
  }

  /** Also fails if the response differs from that for forbidden names that do not exist. */
  async asWithTwin(token: string, request: Request, server?: Server): Promise<JsonResponse> {
    const response = await this.as(token, request, server);
    const text = JSON.stringify(request);
    if (!text.includes("hush")) return response;
    const twin = JSON.parse(text.replaceAll("hush", "none")) as Request;
    const other = await this.as(token, twin, server);
    const causes = ({ status, body }: JsonResponse): unknown[] => [
      status,
      ...(JSON.stringify(body).match(/"reason":"[^"]*"/g) ?? []).map((reason) =>
        reason.replaceAll("none", "hush"),
      ),
    ];
    // After a successful change, its repetition can fail.
    if (response.status >= 400 || request.route.startsWith("GET"))
      expect(causes(other), `${token}: ${text} revealed a name`).toEqual(causes(response));
    return response;
  }

  /** All that no limited token may change. */
  async forbiddenContents(): Promise<unknown[]> {
    const open = `${forbiddenIndices.join()},logs-hush`;
    const sources = "filter_path=hits.hits&seq_no_primary_term&sort=_index";
    return [
      await this.asAdmin(`GET /${forbiddenState}`),
      await this.asAdmin(
        "GET /_cat/indices/*hush*,*none*,-shop-*?h=index,status&s=index&format=json",
      ),
      await this.asAdmin(`GET /${open}/_search?${sources}`),
      await this.asAdmin("GET /_alias/*none*"),
      await this.asAdmin("GET /_index_template"),
      await this.asAdmin("GET /_cluster/settings"),
    ];
  }
}
