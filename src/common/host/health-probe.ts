/** Implements the command `health`, which queries the `/ready` endpoint of a daemon. */
import { once } from "node:events";
import { get, type ClientRequest, type IncomingMessage } from "node:http";
import { get as getSecured } from "node:https";
import { text } from "node:stream/consumers";

import { hostPortText } from "../base/host-port.js";
import type { HealthTarget } from "../config/model.js";

type Target = Omit<HealthTarget, "tls"> & { readonly tls?: object | undefined };

/** Returns the reason why the daemon is not ready, or undefined if it is ready. */
export async function probeHealth(
  target: Target,
  daemon: "master" | "node" = "master",
): Promise<string | undefined> {
  const address = hostPortText(target.http);
  try {
    const request = requestReady(target);
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const body = await text(response);
    return response.statusCode === 200 ? undefined : `${address} is not ready: ${body}`;
  } catch (thrown) {
    return `no response from ${address}: ${reasonOf(thrown, daemon)}`;
  }
}

function reasonOf(thrown: unknown, daemon: string): string {
  if (!(thrown instanceof Error)) return String(thrown);
  if (thrown.name === "AbortError") {
    return daemon === "master" ? "timeout. To wait longer, use --timeout" : "timeout";
  }
  const isRefused = "code" in thrown && thrown.code === "ECONNREFUSED";
  return isRefused ? `connection refused. Start the ${daemon}, or check its log` : thrown.message;
}

/**
 * Neither sends nor checks a certificate, like a Kubernetes probe. So it also works if the
 * certificate of the daemon has expired, or differs from the file on disk.
 */
function requestReady({ http, tls, timeoutMs }: Target): ClientRequest {
  const options = { ...http, path: "/ready", agent: false, signal: AbortSignal.timeout(timeoutMs) };
  return tls === undefined ? get(options) : getSecured({ ...options, rejectUnauthorized: false });
}
