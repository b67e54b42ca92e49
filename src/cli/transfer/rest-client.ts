/** Sends REST requests to a data node or to OpenSearch, and repeats them after temporary errors. */
import { once } from "node:events";
import { type IncomingMessage, request as plainRequest } from "node:http";
import { request as secureRequest, type RequestOptions } from "node:https";
import { unescape } from "node:querystring";

import { errorText, exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { parseJson } from "../../common/base/exact-number.js";
import { shortened } from "../../common/base/text.js";
import { pause } from "../../common/host/pause.js";
import {
  parseTlsFiles,
  readText,
  readTexts,
  type TlsPaths,
} from "../../common/security/tls/tls-files.js";
import { readToken } from "../connection/connect.js";
import { type RunContext, warn } from "../context.js";
import { reasonLengthMax, responseBytesMax, retryDelaysMs, silenceMsMax } from "./limits.js";

export interface TransferOptions {
  readonly index: string;
  readonly file: string;
  readonly url: URL;
  readonly tls: TlsPaths | undefined;
  readonly tokenFile: string | undefined;
  readonly user: string | undefined;
  readonly passwordFile: string | undefined;
}

export class ResponseError extends FatalError {
  readonly status: number;

  constructor(status: number, text: string) {
    super([429, 502, 503, 504].includes(status) ? exitCode.temporary : refusedExit, text);
    this.status = status;
  }
}

export interface ErrorBody {
  readonly type?: string;
  readonly reason?: string;
  readonly root_cause?: readonly ErrorBody[];
}

export class RestClient {
  /** Without credentials. */
  readonly address: string;
  readonly #options: RequestOptions;
  readonly #authorization: string | undefined;
  readonly #context: RunContext;

  static async open(options: TransferOptions, context: RunContext): Promise<RestClient> {
    const tls = options.tls === undefined ? {} : await tlsOptionsOf(options.tls);
    return new RestClient(options.url, tls, await authorizationOf(options), context);
  }

  private constructor(
    url: URL,
    tls: RequestOptions,
    authorization: string | undefined,
    context: RunContext,
  ) {
    this.address = url.origin + url.pathname.replace(/\/+$/, "");
    this.#options = { ...tls, timeout: silenceMsMax };
    this.#authorization = authorization;
    this.#context = context;
  }

  /** Not repeated, so that a wrong address fails at once. */
  async isQuidditch(): Promise<boolean> {
    const root = await unlessStatus([403], this.send("GET /"));
    return root?.includes('"quidditch-master"') === true;
  }

  /** Only for requests that are safe to repeat. */
  async call<Body>(route: string, body?: object | string): Promise<Body> {
    return parseJson(await this.repeat(() => this.send(route, body))) as Body;
  }

  async repeat<Result>(attempt: () => Promise<Result>): Promise<Result> {
    for (const delayMs of retryDelaysMs) {
      try {
        return await attempt();
      } catch (thrown) {
        if (!(thrown instanceof FatalError) || thrown.exit !== exitCode.temporary) throw thrown;
        warn([`${thrown.message}; trying again`], this.#context);
        await pause(this.#context.clock, delayMs);
      }
    }
    return attempt();
  }

  /**
   * Sends a request such as `GET /books` once, and returns the JSON of the response.
   *
   * @throws ResponseError, or FatalError if there is no response.
   */
  async send(route: string, body?: object | string): Promise<string> {
    const json = typeof body === "object" ? JSON.stringify(body) : body;
    const { status, text } = await this.#exchange(route, json).catch((thrown: unknown) => {
      if (thrown instanceof FatalError) throw thrown;
      const reason = errorText(thrown instanceof AggregateError ? thrown.errors[0] : thrown);
      const advice = reason.includes("certificate") ? "--ca and the host in --url" : "--url";
      const problem = `no response from ${this.address}: ${reason.trim()}; check ${advice}`;
      throw new FatalError(exitCode.temporary, problem);
    });
    if (status < 300 && text.startsWith("{")) return text;
    const advice = status === 401 ? "; log in with --token-file, --cert or --user" : "";
    const failure = `${route.replace(/\?.*/, "")} failed with status ${status}`;
    throw new ResponseError(status, `${failure}: ${reasonIn(text)}${advice}`);
  }

  async #exchange(route: string, json = ""): Promise<{ status: number; text: string }> {
    const [method, path = ""] = route.split(" ");
    const headers = {
      "content-length": Buffer.byteLength(json),
      ...(json !== "" && { "content-type": "application/json" }),
      ...(this.#authorization !== undefined && { authorization: this.#authorization }),
    };
    const start = this.address.startsWith("https:") ? secureRequest : plainRequest;
    const request = start(this.address + path, { ...this.#options, method, headers });
    request.on("timeout", () => request.destroy(new Error("the connection timed out")));
    request.on("error", () => undefined).end(json);
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > responseBytesMax) throw new ResponseError(413, "the response is too large");
      chunks.push(chunk);
    }
    return { status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() };
  }
}

/** Returns undefined if the request fails with one of these statuses. */
export async function unlessStatus<Result>(
  statuses: readonly number[],
  request: Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await request;
  } catch (thrown) {
    if (thrown instanceof ResponseError && statuses.includes(thrown.status)) return undefined;
    throw thrown;
  }
}

export function pathOf(index: string): string {
  return `/${encodeURIComponent(index)}`;
}

export function reasonOf(error: ErrorBody): string {
  const { type = "error", reason = JSON.stringify(error) } = error.root_cause?.[0] ?? error;
  return shortened(`${type}: ${reason}`, reasonLengthMax);
}

function reasonIn(text: string): string {
  try {
    return reasonOf((JSON.parse(text) as { readonly error: ErrorBody }).error);
  } catch {
    return `unexpected response ${JSON.stringify(shortened(text, reasonLengthMax))}`;
  }
}

async function tlsOptionsOf(tls: TlsPaths): Promise<RequestOptions> {
  const paths = { ...tls, namedBy: { ca: "--ca", cert: "--cert", key: "--key" } };
  const { cas, chain, key } = parseTlsFiles(paths, await readTexts(paths));
  return { ca: cas.map(String), ...(chain && { cert: chain.join(""), key }) };
}

async function authorizationOf(options: TransferOptions): Promise<string | undefined> {
  const { url, tokenFile, passwordFile, user = unescape(url.username) } = options;
  if (tokenFile !== undefined) return `Bearer ${await readToken(tokenFile)}`;
  if (user === "") return undefined;
  const password =
    passwordFile === undefined
      ? unescape(url.password)
      : await readText(passwordFile, { isSecret: true, namedBy: "--password-file" });
  const login = `${user}:${password.replace(/[\r\n]+$/, "")}`;
  return `Basic ${Buffer.from(login).toString("base64")}`;
}
