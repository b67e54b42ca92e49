/** The type of the routes for documents and searches. */
import type { IncomingMessage } from "node:http";

import type { HTTPMethods } from "fastify";

import type { Query } from "../../../common/rest/parameters.js";
import type { NodePermission } from "../../library/network/call-access.js";
import type { Caller } from "../../../common/security/access/callers.js";
import type { ChangeDeps } from "../changes/query-change.js";
import type { TaskDeps } from "../changes/cluster-tasks.js";
import type { Mappings } from "../cluster/mappings.js";
import type { CreateIndex } from "../requests/index-names.js";
import type { Hold } from "../requests/memory-budget.js";
import type { ReadAhead } from "../scrolls/read-ahead.js";

export interface RouteDeps extends ChangeDeps, TaskDeps {
  readonly mappings: Mappings;
  readonly readAhead: ReadAhead;
}

export interface RouteRequest {
  /** From the path, or empty. */
  readonly index: string;
  readonly id: string;
  readonly query: Query;
  /** Uncompressed UTF-8. Empty if the request has none. */
  readonly body: Buffer;
  readonly caller: Caller;
  /** Aborted if the client disconnects before it has the response. */
  readonly signal: AbortSignal;
  readonly create: CreateIndex;
  /** Sends a `GET` request to a master, as the client. */
  readonly getFromMaster: (path: string, signal: AbortSignal) => Promise<IncomingMessage>;
  /** Counts memory as used until the client has read the response. */
  readonly hold: Hold;
  /** Time since the request has arrived, in whole milliseconds. */
  readonly tookMs: () => number;
}

export interface RouteResponse {
  /** Default: 200. */
  readonly status?: number;
  /** JSON. It is built as text, so that documents keep their exact form. */
  readonly text: string;
  /** For a large response: the items of the empty array with which `text` ends. */
  readonly items?: Iterable<string>;
  readonly location?: string;
}

export interface Route {
  /** A `GET` route also serves `HEAD`. */
  readonly methods: readonly HTTPMethods[];
  readonly paths: readonly string[];
  readonly permission: NodePermission;
  readonly parameters: readonly string[];
  /** True if masters also serve the route. They get the requests for formats other than JSON. */
  readonly isOnMasters?: true;
  /** Default: `bodyBytesMax` in limits.ts. */
  readonly bodyBytesMax?: number;
  /** @throws RestError or MasterError */
  readonly respond: (request: RouteRequest, deps: RouteDeps) => Promise<RouteResponse>;
}

/** Returns `fields` as JSON, with one more member whose value is JSON already. */
export function withRawMember(fields: object, key: string, json: string | undefined): string {
  const text = JSON.stringify(fields);
  return json === undefined ? text : `${text.slice(0, -1)},"${key}":${json}}`;
}
