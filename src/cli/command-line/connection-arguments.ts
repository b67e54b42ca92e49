/**
 * Reads the endpoints, timeout and credentials of a command from flags and environment variables.
 */
import { hostPortText, splitAddress } from "../../common/base/host-port.js";
import { durationMs, hostPort } from "../../common/config/values.js";
import type { TlsPaths } from "../../common/security/tls/tls-files.js";
import { type CommandLine, connectionFlags } from "./command.js";
import {
  type Connection,
  httpPortDefault,
  isSocket,
  grpcPortDefault,
} from "../connection/connection.js";
import { endpointsCountMax, timeoutMsMax, timeoutMsMin } from "../limits.js";

export type ConnectionVariables = Readonly<
  Partial<Record<"endpoint" | "ca" | "cert" | "key" | "token-file", string>>
>;

/** @throws FatalError with exit status 64 if a value is invalid. */
export function connectionOf(line: CommandLine, variables: ConnectionVariables): Connection {
  const isHttp = line.command.group === "api";
  const isExplicit = connectionFlags.some((flag) => line.has(flag)) || !!variables.endpoint;
  // `api get` needs HTTP ports, but QUIDDITCH_ADMIN_ENDPOINT lists gRPC ports. In that case,
  // `endpoints` gets the default HTTP port as a guess, and `apis` keeps the gRPC addresses.
  const isGuess = isHttp && !line.has("endpoint") && !!variables.endpoint;
  const endpoints = endpointsOf(line, variables, isHttp && !isGuess);
  return {
    endpoints: isGuess ? endpoints.map(atHttpPort) : endpoints,
    ...(isGuess && { apis: endpoints }),
    // `isLocal` selects the Unix socket of a master on this machine, which serves only gRPC.
    isLocal: !isHttp && !isExplicit,
    timeoutMs: line.value("timeout", durationMs(timeoutMsMin, timeoutMsMax)),
    tls: tlsOf(line, variables),
    tokenFile: fileOf("token-file", line, variables),
  };
}

function endpointsOf(
  line: CommandLine,
  variables: ConnectionVariables,
  isHttp: boolean,
): readonly string[] {
  const texts = line.has("endpoint") ? line.texts("endpoint") : [variables.endpoint || "127.0.0.1"];
  const parse = hostPort(isHttp ? httpPortDefault : grpcPortDefault);
  const endpoints = texts
    .flatMap((text) => text.split(","))
    .map((text) => {
      if (isSocket(text.trim()) && line.command.group !== "api") return text.trim();
      return hostPortText(line.parse("--endpoint", withoutScheme(text, line, variables), parse));
    });
  if (endpoints.length <= endpointsCountMax) return [...new Set(endpoints)];
  throw line.error(`more than ${String(endpointsCountMax)} endpoints`);
}

function atHttpPort(endpoint: string): string {
  return hostPortText({ ...splitAddress(endpoint), port: httpPortDefault });
}

/** Accepts addresses from other tools, such as `http://master-1:9301/`. */
function withoutScheme(text: string, line: CommandLine, variables: ConnectionVariables): string {
  const [, scheme = "", address = ""] = /^(https?:\/\/)?(.*?)\/?$/i.exec(text.trim()) ?? [];
  // Rejects https:// without a CA: the connection, and any token, would not be encrypted.
  const isHttps = scheme.toLowerCase() === "https://";
  if (!isHttps || tlsOf(line, variables) !== undefined) return address;
  throw line.error("--endpoint: https:// needs --ca FILE, the CA certificate of the masters");
}

export function fileOf(
  name: Exclude<keyof ConnectionVariables, "endpoint">,
  line: CommandLine,
  variables: ConnectionVariables,
): string | undefined {
  const value = line.text(name) ?? variables[name];
  return value === "" ? undefined : value;
}

export function tlsOf(line: CommandLine, variables: ConnectionVariables): TlsPaths | undefined {
  const [ca, cert, key] = (["ca", "cert", "key"] as const).map((name) =>
    fileOf(name, line, variables),
  );
  if ((cert === undefined) !== (key === undefined)) {
    throw line.error("--cert and --key must be used together");
  }
  if (ca !== undefined) return { ca, cert, key };
  if (cert === undefined) return undefined;
  throw line.error("--cert needs --ca, the CA certificate of the masters");
}
