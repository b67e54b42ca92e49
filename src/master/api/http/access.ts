/**
 * Access control of the HTTP port: checks the permission of each request, and
 * records changes in the audit log. Without TLS and tokens, the port accepts changes only from its
 * own host, unless the operator enables `http_writes`. The port was read-only in earlier releases,
 * so operators have opened it to monitoring hosts, which must not gain write access.
 */
import type { FastifyInstance, FastifyRequest } from "fastify";

import { MasterError } from "../../../common/base/errors.js";
import { peerNameOf } from "../../../common/base/host-port.js";
import { isFromThisHost, type OriginOptions } from "../../../common/rest/origins.js";
import {
  type Caller,
  challengesFor,
  connectionCaller,
} from "../../../common/security/access/callers.js";
import type { Audit } from "../../../common/security/audit/audit-log.js";
import type { ChangeFacts } from "../../../common/security/audit/audited-change.js";
import type { Admission } from "../admission.js";
import {
  changeVersionField,
  clientAddressField,
  nodeClusterField,
  nodeVersionField,
  trustedOriginalClient,
} from "../../../common/rest/request-origin.js";
import { RestError } from "../../../common/rest/errors.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { awaitsTakeover, mayNeedTakeover } from "../../state/nodes/awaited-takeover.js";
import { publicUuidOf } from "../../../common/model/adopted-cluster.js";

declare module "fastify" {
  interface FastifyRequest {
    /** Set for every request that passes authentication and authorization. */
    caller: Caller;
    /**
     * Details for the audit log, such as the new cluster version, which the handler of a change
     * fills in.
     */
    changeFacts?: ChangeFacts & { code?: string; isWritten?: boolean };
    /** Records a successful change at once, instead of after the response. */
    writeAuditLine?: () => void;
  }
}

export interface HttpAccessOptions extends OriginOptions {
  /** True if other hosts may send changes without TLS or a token (`http_writes`). */
  readonly takesWrites: boolean;
}

export const defaultHttpAccess: HttpAccessOptions = {
  takesWrites: false,
  corsOrigins: [],
  advertiseHost: "",
};

/**
 * Checks the permission of the route for every request, and sets `request.caller`. A route without
 * a permission is closed to everyone.
 */
export function checkPermissions(
  app: FastifyInstance,
  { admission, openness }: { readonly admission: Admission; readonly openness: HttpAccessOptions },
): void {
  app.decorateRequest("caller");
  app.decorateRequest("changeFacts");
  app.decorateRequest("writeAuditLine");
  app.addHook("onRequest", (request, reply, done) => {
    const { method, routeOptions, raw } = request;
    try {
      request.caller = admission.admit({
        socket: raw.socket,
        field: (header) => raw.headers[header]?.toString(),
        name: `${method} ${routeOptions.url ?? ""}`,
        permission: routeOptions.config.permission,
        requestId: () => request.id,
      });
    } catch (thrown) {
      const error = MasterError.from(thrown);
      if (error.code === "unauthenticated")
        reply.header("www-authenticate", challengesFor(raw.headers));
      const { retryAfterMs } = error.details;
      if (typeof retryAfterMs === "number") reply.header("retry-after", retryAfterMs / 1000);
      done(error);
      return;
    }
    const mustBeLocal =
      !openness.takesWrites && isChange(request) && request.caller.via === "plain";
    const sender = { peer: request.socket.remoteAddress ?? "", headers: request.headers };
    done(mustBeLocal && !isFromThisHost(sender) ? changeRejected(request) : undefined);
  });
}

/**
 * Rejects a change that a data node forwards to masters that are not its own. After all masters
 * were replaced by empty ones, a write would otherwise create an index, and `index adopt --all`
 * would be refused.
 */
export function rejectOtherClusters(
  app: FastifyInstance,
  controlPlane: Pick<ControlPlane, "local">,
): void {
  app.addHook("onRequest", (request, _reply, done) => {
    const { [nodeClusterField]: uuid, [nodeVersionField]: version } = request.headers;
    // Nodes of release 0.6 send only the address of their client.
    if (request.headers[clientAddressField] === undefined || !isChange(request)) {
      done();
      return;
    }
    const { state } = controlPlane.local();
    const isForeign = uuid !== undefined && uuid !== publicUuidOf(state);
    if (isForeign || awaitsTakeover(state, Number(version ?? 0))) {
      const text =
        "data nodes have the data of a cluster that these masters do not serve at present, so " +
        "nothing was changed; `quidditch-admin status` shows what to do";
      done(new MasterError("no_leader", text));
    } else if (createsIndex(request) && mayNeedTakeover(state)) {
      const text =
        "data nodes have indices that these masters do not know, and a new index would prevent " +
        "`quidditch-admin index adopt --all`. To create it anyway, send this request to a master";
      done(new MasterError("no_leader", text));
    } else done();
  });
}

/**
 * Saves a data node the linearizable read after it has forwarded the creation of an index. Other
 * changes can run on the leader, so the local state need not have them.
 */
export function sendChangeVersions(
  app: FastifyInstance,
  controlPlane: Pick<ControlPlane, "local">,
): void {
  app.addHook("onSend", (request, reply, _payload, done) => {
    const isFromNode = request.headers[nodeClusterField] !== undefined;
    if (isFromNode && reply.statusCode === 200 && createsIndex(request))
      reply.header(changeVersionField, controlPlane.local().state.version);
    done();
  });
}

/**
 * Records changes and denied requests in the audit log. Requests that fail authentication or
 * authorization are not recorded here, but by `Admission` (admission.ts).
 */
export function auditChanges(app: FastifyInstance, audit: Audit | undefined): void {
  if (audit === undefined) return;
  app.addHook("preHandler", (request, _reply, done) => {
    if (!isChange(request)) {
      done();
      return;
    }
    request.changeFacts = {};
    request.writeAuditLine = () => {
      writeLine(request, 200, audit);
    };
    const wait = audit.beforeChange();
    if (wait === undefined) done();
    else {
      wait.then(() => {
        done();
      }, done);
    }
  });
  app.addHook("onError", (request, _reply, error, done) => {
    request.changeFacts ??= {};
    request.changeFacts.code = codeOf(error);
    done();
  });
  app.addHook("onResponse", (request, { statusCode }, done) => {
    done();
    if (request.changeFacts?.isWritten !== true) writeLine(request, statusCode, audit);
  });
}

function writeLine(request: FastifyRequest, statusCode: number, audit: Audit): void {
  const { caller, method, routeOptions, params, body, raw, changeFacts: facts = {} } = request;
  const isDenied = statusCode === 401 || statusCode === 403;
  const isRecorded = isDenied || isChange(request);
  // `caller` is undefined, despite its type, if `Admission` rejected the request. `isElsewhere`
  // is true if this master forwarded the change to the leader, which then records it.
  if (!isRecorded || facts.isElsewhere === true || (caller as unknown) === undefined) return;
  facts.isWritten = true;
  audit.write({
    caller,
    from: peerNameOf(raw.socket),
    onBehalfOf: forwardedClientOf(request),
    requestId: request.id,
    call: `${method} ${routeOptions.url ?? ""}`,
    request: { ...(body as object | undefined), ...(params as object) },
    outcome: isDenied ? "denied" : statusCode >= 400 ? "failed" : "allowed",
    code: facts.code,
    version: facts.version,
  });
}

function forwardedClientOf({ raw, caller, headers }: FastifyRequest): string | undefined {
  const address = headers[clientAddressField]?.toString().slice(0, 100);
  const isFromNode = connectionCaller(raw.socket)?.nodeId !== undefined;
  return isFromNode ? address : trustedOriginalClient(caller, address);
}

function createsIndex({ method, routeOptions }: FastifyRequest): boolean {
  return method === "PUT" && routeOptions.url === "/:index";
}

function isChange({ routeOptions: { config } }: FastifyRequest): boolean {
  return !["open", "metrics", "read", undefined].includes(config.permission);
}

function codeOf(error: Error): string {
  if (error instanceof RestError) return error.type;
  return error instanceof MasterError ? error.code : error.name;
}

function changeRejected({ method, url }: FastifyRequest): RestError {
  const [path = ""] = url.split("?", 1);
  const text =
    `[${method} ${path}] changes the cluster. This port accepts changes only from its own host, ` +
    "sent to localhost. To accept them from other hosts, use certificates or tokens, or set " +
    "http_writes: true (QUIDDITCH_HTTP_WRITES, --http-writes)";
  return new RestError(403, "security_exception", text, { setting: "http_writes" });
}
