/** Tests if a local listener accepts a connection with the given credentials. */
import { get } from "node:http";
import { connect } from "node:http2";
import { get as getHttps } from "node:https";

export type Protocol = "http" | "http2";

/** Undefined for a client without TLS. */
export type ClientCredentials = { ca: string; cert?: string; key?: string } | undefined;

/** Returns "served" if the server sends any HTTP response, or the SETTINGS frame of HTTP/2. */
export function tryConnect(
  port: number,
  protocol: Protocol,
  credentials: ClientCredentials,
): Promise<"served" | "refused"> {
  return protocol === "http" ? tryHttp(port, credentials) : tryHttp2(port, credentials);
}

const host = "127.0.0.1";

function tryHttp(port: number, credentials: ClientCredentials): Promise<"served" | "refused"> {
  return new Promise((resolve) => {
    const target = { host, port, path: "/livez", agent: false }; // No connection reuse.
    const request =
      credentials === undefined ? get(target) : getHttps({ ...target, ...credentials });
    request.on("response", (response) => {
      response.resume();
      resolve("served");
    });
    request.on("error", () => {
      resolve("refused");
    });
  });
}

function tryHttp2(port: number, credentials: ClientCredentials): Promise<"served" | "refused"> {
  return new Promise((resolve) => {
    const scheme = credentials === undefined ? "http" : "https";
    const session = connect(`${scheme}://${host}:${String(port)}`, credentials);
    session.on("remoteSettings", () => {
      resolve("served");
      session.destroy();
    });
    session.on("error", () => undefined); // "close" follows each error.
    session.on("close", () => {
      resolve("refused"); // No effect after "served".
    });
  });
}
