/**
 * Explains why connections to masters and other data nodes fail, and remembers the failures. The
 * node reports them to the leader.
 */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import { connectionErrorText } from "../../../common/base/status-text.js";
import { CallError, statusOf, textOf } from "../call-error.js";
import { problemKeptMs, problemsCountMax } from "../limits.js";

export interface ConnectionProblem extends Pick<Target, "address" | "role">, Explanation {
  /**
   * Time from the first to the last failure since the last success. The time after the last call
   * does not count, because the other end may work again.
   */
  readonly lastsMs: number;
}

interface RecordedProblem extends Omit<ConnectionProblem, "lastsMs"> {
  /** Monotonic time of the first failure since the last success. */
  readonly sinceMs: number;
  readonly seenMs: number;
}

export class ConnectionProblems {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #problems = new Map<string, RecordedProblem>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  add({ address, role }: Pick<Target, "address" | "role">, explanation: Explanation): void {
    const seenMs = this.#clock.monotonicMs();
    const before = this.#problems.get(address);
    if (before === undefined && this.#problems.size >= problemsCountMax) return;
    const sinceMs = before?.sinceMs ?? seenMs;
    this.#problems.set(address, { address, role, ...explanation, sinceMs, seenMs });
  }

  resolve(address: string): void {
    this.#problems.delete(address);
  }

  /**
   * Omits addresses without a failed call in the last `problemKeptMs`, because they may work again.
   */
  get all(): readonly ConnectionProblem[] {
    const oldestMs = this.#clock.monotonicMs() - problemKeptMs;
    for (const [address, { seenMs }] of this.#problems) {
      if (seenMs < oldestMs) this.#problems.delete(address);
    }
    return [...this.#problems.values()].map(({ sinceMs, seenMs, ...problem }) => ({
      ...problem,
      lastsMs: seenMs - sinceMs,
    }));
  }
}

export interface Target {
  readonly role: "master" | "data node";
  /** Format: `host:port`. */
  readonly address: string;
  readonly callerId: string;
  /** True if this node connects with TLS. */
  readonly isSecured: boolean;
}

/** Both texts end without a full stop. */
interface Explanation {
  readonly reason: string;
  /** Starts with a lower-case letter. */
  readonly remedy: string;
}

/** The connection failed before the other end could process the call. */
export class ConnectionError extends CallError {
  readonly explanation: Explanation;
  /** True if another attempt can only succeed after an operator corrects the address. */
  readonly isWrongAddress: boolean;

  constructor(code: status, explanation: Explanation, isWrongAddress = false) {
    super(code, `${explanation.reason}: ${explanation.remedy}`);
    this.explanation = explanation;
    this.isWrongAddress = isWrongAddress;
  }
}

/**
 * Explains the error if the connection failed; returns other errors unchanged. The errors of
 * grpc-js and OpenSSL contain neither the address nor a remedy.
 */
export function explainFailure(thrown: unknown, target: Target): unknown {
  if (thrown instanceof ConnectionError) return thrown;
  const details = textOf(thrown);
  const code = statusOf(thrown);
  if (code === status.DEADLINE_EXCEEDED) {
    return new ConnectionError(code, noResponse(target, "does not answer"));
  }
  const isMissingService =
    code === status.UNIMPLEMENTED && details.startsWith("The server does not implement");
  // Nodes of older releases, and of other programs, have no tasks.
  if (isMissingService && /\/(SelectTasks|ExpungeCopy)$/.test(details)) return thrown;
  if (isMissingService) return wrongServer(target, "is another gRPC service, such as a Raft port");
  const cause = code === status.UNAVAILABLE ? connectionErrorText(details) : undefined;
  if (cause === undefined) return thrown;
  if (/Protocol error|no application protocol/.test(cause)) {
    return wrongServer(target, "does not speak gRPC and may be an HTTP port");
  }
  const known = explanations.find(({ pattern }) => pattern.test(cause));
  return new ConnectionError(
    code,
    known?.explain(target, cause) ?? noResponse(target, `cannot be reached (${cause})`),
  );
}

function noResponse({ address, callerId }: Target, what: string): Explanation {
  return {
    reason: `${address} ${what}`,
    remedy: `check that it is running, that the address is correct, and that no firewall blocks ${callerId}`,
  };
}

function wrongServer({ address, role }: Target, found: string): ConnectionError {
  const remedy =
    role === "master"
      ? "set --master to the gRPC port of the master, 9301 by default"
      : "correct --grpc-port or --advertise-addr of the data node there";
  // The status UNAVAILABLE makes the node try the next master, whose address may be correct.
  return new ConnectionError(
    status.UNAVAILABLE,
    { reason: `${address} ${found}`, remedy },
    role === "master",
  );
}

interface KnownExplanation {
  readonly pattern: RegExp;
  readonly explain: (target: Target, cause: string) => Explanation;
}

const flags = "--ca, --cert and --key";

const explanations: readonly KnownExplanation[] = [
  {
    pattern: /ECONNREFUSED/,
    explain: ({ address, role }) => ({
      reason: `${address} refuses connections`,
      remedy:
        role === "master"
          ? "start the master, or correct --master"
          : "start the data node there, or correct its --advertise-addr",
    }),
  },
  {
    pattern: /Name resolution failed|ENOTFOUND|EAI_AGAIN/,
    explain: ({ address }) => ({
      reason: `${address} cannot be resolved`,
      remedy: "correct the host name, or check the DNS server",
    }),
  },
  {
    pattern: /EHOSTUNREACH|ENETUNREACH|ETIMEDOUT/,
    explain: (target) => noResponse(target, "cannot be reached"),
  },
  {
    pattern: /wrong version number|packet length too long/i,
    explain: ({ address, role, callerId }) => ({
      reason: `${address} does not speak TLS`,
      remedy:
        role === "master"
          ? `set tls.mode to optional on the masters, or start ${callerId} without ${flags}`
          : `start the data node there with ${flags}, or set tls.mode to optional on the masters`,
    }),
  },
  {
    pattern: /certificate has expired/,
    explain: ({ address, callerId }) => ({
      reason: `The certificate of ${address} has expired`,
      remedy: `renew it, or correct the clock of ${callerId}`,
    }),
  },
  {
    pattern: /certificate is not yet valid/,
    explain: ({ address }) => ({
      reason: `The certificate of ${address} is not valid yet`,
      remedy: "compare the clocks of both machines",
    }),
  },
  {
    pattern: /self-signed certificate|unable to (get|verify)/,
    explain: ({ address, callerId }) => ({
      reason: `The certificate of ${address} is from a CA that ${callerId} does not trust`,
      remedy: "issue both certificates from one CA, or add the other CA to the file of --ca",
    }),
  },
  {
    pattern: /is not trusted: /,
    explain: ({ address, callerId }, cause) => ({
      reason: `${callerId} rejects ${address}: ${cause.replace(/^.*is not trusted: /s, "")}`,
      remedy: "issue a new certificate there with 'quidditch-admin tls issue'",
    }),
  },
  {
    pattern: /Failed to connect|ECONNRESET|EPIPE|connection was closed|socket hang up/,
    explain: explainImmediateClose,
  },
];

/**
 * With TLS 1.3, a server rejects a certificate after the handshake. To the client this looks like a
 * connection that is closed for no reason.
 */
function explainImmediateClose({ address, role, callerId, isSecured }: Target): Explanation {
  if (isSecured) {
    return {
      reason: `${address} closes connections at once, so it probably rejects the certificate of ${callerId}`,
      remedy: `read the reason in the log of the ${role} there (event tls-refused)`,
    };
  }
  return {
    reason: `${address} closes plain-text connections at once, so it probably requires TLS`,
    remedy: `start ${callerId} with ${flags}`,
  };
}
