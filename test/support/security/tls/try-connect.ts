/** Connects to a listener with given credentials, and reports if it serves the request. */
import { get } from "node:http";
import { connect } from "node:http2";
import { get as getSecured } from "node:https";

/** Protocol of the port. */
export type Protocol = "http" | "http2";

/** Credentials of the client. Undefined for plain text. */
export type Shown = { ca: string; cert?: string; key?: string } | undefined;

/** Returns "served" if the application behind the port has responded. */
export function knock(
  port: number,
  protocol: Protocol,
  shown: Shown,
): Promise<"served" | "refused"> {
  return protocol === "http" ? knockHttp(port, shown) : knockHttp2(port, shown);
}

const host = "127.0.0.1";

function knockHttp(port: number, shown: Shown): Promise<"served" | "refused"> {
  return new Promise((resolve) => {
    const target = { host, port, path: "/livez", agent: false };
    const request = shown === undefined ? get(target) : getSecured({ ...target, ...shown });
    request.on("response", (response) => {
      response.resume();
      resolve("served");
    });
    request.on("error", () => {
      resolve("refused");
    });
  });
}

function knockHttp2(port: number, shown: Shown): Promise<"served" | "refused"> {
  return new Promise((resolve) => {
    const scheme = shown === undefined ? "http" : "https";
    const session = connect(`${scheme}://${host}:${String(port)}`, shown);
    session.on("remoteSettings", () => {
      resolve("served");
      session.destroy();
    });
    session.on("error", () => undefined);
    session.on("close", () => {
      resolve("refused");
    });
  });
}
