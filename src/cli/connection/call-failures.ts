/** Converts errors of gRPC calls to messages and exit statuses, and decides if a retry is safe. */
import { status, type ChannelOptions, type ServiceError } from "@grpc/grpc-js";

import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { freshAddressOptions } from "../../common/net/protocol/grpc-client.js";
import { reconnectMsMax, reconnectMsMin } from "../limits.js";
import { span } from "../output/table.js";

export const channelOptions: ChannelOptions = {
  ...freshAddressOptions,
  "grpc.enable_http_proxy": 0,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.initial_reconnect_backoff_ms": reconnectMsMin,
  "grpc.max_reconnect_backoff_ms": reconnectMsMax,
};

export interface ChangeCall {
  readonly budgetMs: number;
  /** Command that shows whether the change took effect. Undefined for a dry run. */
  readonly checkCommand: string | undefined;
}

/**
 * Returns the error for a failed change, with `isOutcomeUnknown` if the change may have taken
 * effect.
 */
export function changeFailure(
  error: ServiceError,
  { endpoint, budgetMs, checkCommand }: ChangeCall & { readonly endpoint: string },
): FatalError {
  const code = codeOf(error);
  const reason = reasonOf(error, budgetMs);
  const hasNoResult = error.code !== status.UNIMPLEMENTED && unknownOutcomeCodes.includes(code);
  if (isUnsent(error) || (hasNoResult && checkCommand === undefined)) {
    return new FatalError(
      exitCode.temporary,
      `${endpoint}: ${reason}\nnothing was changed; try again`,
    );
  }
  if (hasNoResult && checkCommand !== undefined) {
    const text =
      `${endpoint}: ${reason}\nthe change may have been made. Before you repeat it, run: ` +
      `quidditch-admin ${checkCommand}`;
    return new FatalError(exitCode.temporary, text, { isOutcomeUnknown: true });
  }
  if (retryableCodes.includes(code)) {
    return new FatalError(exitCode.temporary, `${reason}\nnothing was changed; try again`);
  }
  return rejection(reason);
}

export function rejection(reason: string): FatalError {
  return new FatalError(refusedExit, `refused: ${reason}`);
}

export function isTemporary(thrown: unknown): thrown is FatalError {
  return thrown instanceof FatalError && thrown.exit === exitCode.temporary;
}

export function isRefusal(thrown: unknown): thrown is FatalError {
  return thrown instanceof FatalError && thrown.exit === refusedExit;
}

/** True if the error is a definite rejection, which every other master would also return. */
export function isFinal(error: ServiceError): boolean {
  const code = codeOf(error);
  return !unknownOutcomeCodes.includes(code) && !retryableCodes.includes(code);
}

/** True if the called master certainly did not make the change, and another master can. */
export function canUseOther(error: ServiceError): boolean {
  const codes = ["stopping", "falling_behind", "cluster_moved"];
  return isUnsent(error) || codes.includes(codeOf(error) ?? "");
}

/** A master refuses the stream of a call that arrives after it has begun to close the connection. */
const unsentReasons = /^(No connection established|Name resolution|Stream refused)|REFUSED_STREAM$/;

function isUnsent(error: ServiceError): boolean {
  return !isFromMember(error) && unsentReasons.test(error.details);
}

/** True if a master sent the error, and false if it comes from grpc-js or the network. */
export function isFromMember(error: ServiceError): boolean {
  return codeOf(error) !== undefined;
}

export function hasNoLeader(error: ServiceError): boolean {
  return codeOf(error) === "no_leader";
}

function codeOf(error: ServiceError): string | undefined {
  return error.metadata.get("quidditch-error-code")[0]?.toString();
}

/**
 * Error codes after which a change may have been made. `undefined` means that the error has no code
 * from a master, for example because the connection broke.
 */
const unknownOutcomeCodes: readonly (string | undefined)[] = [
  undefined,
  "leader_lost",
  "deadline",
  "cancelled",
];
/** Errors after which nothing was changed, and a retry can succeed. */
const retryableCodes: readonly (string | undefined)[] = [
  "no_leader",
  "not_leader",
  "stopping",
  "overloaded",
  "falling_behind",
  "cluster_moved",
];

/**
 * Advice for the user, by error code. Masters do not put this advice in their error messages,
 * because clients other than quidditch-admin receive the same messages.
 */
const hints: Readonly<Record<string, string>> = {
  index_not_found: "'quidditch-admin index list' shows the existing indices",
  node_not_found: "'quidditch-admin node list' shows the registered nodes",
  permission_denied: "use another identity with --cert and --key, or with --token-file",
};

function hintFor(error: ServiceError): string {
  // A missing stream has the code of a missing index, and its own hint.
  if (error.details.includes("quidditch-admin stream list")) return "";
  const hint = hints[codeOf(error) ?? ""];
  // Omits the hint if the message of the master already contains it, or the command in it.
  const [, command = hint ?? ""] = /quidditch-admin ([^']+)'/.exec(hint ?? "") ?? [];
  return hint === undefined || error.details.includes(command) ? "" : `; ${hint}`;
}

/** Errors for which the logs of the masters have more information. */
const unexpectedCodes: readonly (string | undefined)[] = [
  "internal",
  "corrupt",
  "leader_lost",
  "deadline",
];

function requestIdSuffix(error: ServiceError): string {
  const id = error.metadata.get("x-request-id")[0]?.toString() ?? "";
  const isUseful = id !== "" && unexpectedCodes.includes(codeOf(error));
  return isUseful && !error.details.includes(id) ? ` (request ${id})` : "";
}

/** In these patterns, `alert` matches a TLS alert from the master, as OpenSSL reports it. */
const connectionReasons = [
  {
    pattern: /ECONNREFUSED/,
    text: "connection refused; start the master, or use --endpoint for another one",
  },
  { pattern: /ENOTFOUND|EAI_AGAIN|Name resolution failed/, text: "no such host" },
  { pattern: /EHOSTUNREACH|ENETUNREACH/, text: "there is no route to the host" },
  {
    pattern: /wrong version number|packet length too long|http request/,
    text: "this port does not use TLS: omit --ca, --cert and --key (QUIDDITCH_ADMIN_CA, _CERT, _KEY)",
  },
  {
    pattern: /no application protocol|Protocol error|PROTOCOL_ERROR/,
    text: "this port does not speak gRPC: use the gRPC port of the master (9301 by default)",
  },
  {
    pattern: /Parse Error/,
    text: "this port does not speak HTTP: use the HTTP port of the master (9400 by default)",
  },
  {
    pattern: /alert (number 116|certificate required)|certificate required/,
    text: "the master requires a certificate: use --cert and --key",
  },
  {
    pattern: /alert|bad certificate/,
    text: "the master rejected the certificate: its log has the reason (event tls-refused)",
  },
  {
    pattern: /certificate has expired|certificate is not yet valid/,
    text:
      "the certificate of the master has expired or is not valid yet: renew it with " +
      "'quidditch-admin tls issue master NAME', or correct the clock",
  },
  {
    pattern: /altnames|does not match certificate/,
    text: "the certificate of the master is for another host: use a name or address that it contains",
  },
  {
    pattern: /self-signed certificate|unable to (get|verify)|certificate signature failure/,
    text: "the certificate of the master is not from the CA in --ca: use the CA of this cluster",
  },
  {
    pattern: /Failed to connect|closed before starting|ECONNRESET|socket hang up/,
    text:
      "the master closed the connection: if it uses TLS, log in with --ca, --cert and --key on its " +
      "gRPC port (9301 by default); its log names rejected certificates (event tls-refused)",
  },
] as const;

export function reasonOf(error: ServiceError, budgetMs: number): string {
  if (isFromMember(error)) return `${error.details}${hintFor(error)}${requestIdSuffix(error)}`;
  if (error.code === status.DEADLINE_EXCEEDED) return `no response within ${span(budgetMs)}`;
  if (error.code === status.UNIMPLEMENTED) {
    return (
      "this port does not implement the gRPC method: use the gRPC port of the master (9301 by default), not its " +
      "Raft port; an older master may not support the command, and then needs an upgrade"
    );
  }
  return connectionReason(error.details);
}

export function connectionReason(details: string): string {
  return (
    connectionReasons.find(({ pattern }) => pattern.test(details))?.text ?? plainReason(details)
  );
}

/** Removes numbers and file names that grpc-js and OpenSSL add. */
function plainReason(details: string): string {
  const [line = ""] = details
    .replace(/^No connection established\. Last error: (Error: )?/, "")
    .replace(/\s*Resolution note:[^]*$/, "")
    .replace(/(?:write EPROTO )?[0-9A-F]+:error:[0-9A-F]+:([^:]*):[^:]*:([^:]*):[^]*$/, "$1: $2")
    .split("\n");
  return line.trim().replace(/\.$/, "");
}
