/** The handler of GetAccess, with which data nodes identify their clients. */
import { splitAddress } from "../../../common/base/host-port.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import { type Admission, invalidTokenText } from "../admission.js";
import type { ServerDeps } from "../deps.js";
import type { CallContext } from "../call-context.js";

export interface AccessDeps extends Pick<ServerDeps, "self"> {
  readonly admission: Admission;
}

export function getAccess(
  { token }: HandlerRequest<"GetAccess">,
  _context: CallContext,
  { self, admission }: AccessDeps,
): HandlerResponse<"GetAccess"> {
  const verdict = admission.identify(token);
  const client =
    verdict.kind === "caller"
      ? { name: verdict.caller.name, roles: [...verdict.caller.roles] }
      : { rejection: invalidTokenText(verdict) };
  const { port } = splitAddress(self.httpAddress);
  return { ...client, http_port: port, http_has_tls: self.hasHttpTls === true };
}
