/** The handler of GetAccess, with which data nodes identify their clients. */
import { splitAddress } from "../../../common/base/host-port.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import { type Admission, invalidTokenText } from "../admission.js";
import type { ServerDeps } from "../deps.js";
import type { CallContext } from "../call-context.js";
import { isCurrent } from "../../../common/model/access-token.js";

export interface AccessDeps extends Pick<ServerDeps, "self" | "controlPlane" | "clock"> {
  readonly admission: Admission;
}

type Request = HandlerRequest<"GetAccess">;
type Response = HandlerResponse<"GetAccess">;

/** A node tries each master in turn, so none may wait long for a leader. */
const confirmationMs = 1000;

/**
 * Invariant: only a current state can prove that a token is unknown. A master that is behind would
 * otherwise make a node reject a valid token, and shippers drop the rejected lines.
 */
export async function getAccess(
  request: Request,
  { signal }: CallContext,
  { self, admission, controlPlane, clock }: AccessDeps,
): Promise<Response> {
  if (request.checked_name !== "") return { has_lost_revision: hasLost(request, controlPlane) };
  if (admission.identify(request.token).kind === "unknown") {
    const deadlineMs = clock.monotonicMs() + confirmationMs;
    await controlPlane.read("linearizable", { deadlineMs, signal });
  }
  const client = clientOf(request, admission);
  const { port } = splitAddress(self.httpAddress);
  return { ...client, http_port: port, http_has_tls: self.hasHttpTls === true };
}

function clientOf({ token, knows_limits: knowsLimits }: Request, admission: Admission): Response {
  const verdict = admission.identify(token);
  if (verdict.kind !== "caller") return { rejection: invalidTokenText(verdict) };
  const { name, roles, limits } = verdict.caller;
  if (limits === undefined) return { name, roles: [...roles] };
  if (knowsLimits) return { name, limits: { ...limits, indices: [...limits.indices] } };
  return {
    rejection: `token [${name}] is limited to some indices, which this node cannot enforce: upgrade the node`,
  };
}

/** A master that has not applied the revision yet must not end the work of a new token. */
function hasLost(
  { checked_name: name, revision }: Request,
  controlPlane: AccessDeps["controlPlane"],
): boolean {
  const { version, tokens } = controlPlane.local().state;
  const token = tokens.get(name);
  const isKept = token?.limits?.revision === revision && isCurrent(token, controlPlane.nowMs());
  return version >= revision && !isKept;
}
