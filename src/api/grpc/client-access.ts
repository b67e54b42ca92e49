/** The handler of GetAccess, with which data nodes identify their clients. */
import { splitAddress } from "../../base/host-port.js";
import type { GetAccessRequest__Output } from "../../net/protocol/gen/quidditch/master/GetAccessRequest.js";
import type { GetAccessResponse } from "../../net/protocol/gen/quidditch/master/GetAccessResponse.js";
import { type Admission, invalidTokenText } from "../admission.js";
import type { ServerDeps } from "../deps.js";
import type { Answer } from "./call.js";

export interface AccessDeps extends Pick<ServerDeps, "self"> {
  readonly admission: Admission;
}

export function getAccess(
  { token }: GetAccessRequest__Output,
  { self, admission }: AccessDeps,
): Answer<GetAccessResponse> {
  const verdict = admission.identify(token);
  const client =
    verdict.kind === "caller"
      ? { name: verdict.caller.name, roles: [...verdict.caller.roles] }
      : { rejection: invalidTokenText(verdict) };
  const { port } = splitAddress(self.httpAddress);
  return { message: { ...client, http_port: port, http_has_tls: self.hasHttpTls === true } };
}
