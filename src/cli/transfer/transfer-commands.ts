/** Defines the help and arguments of `index export` and `index import`. */
import { adminVariables } from "../../common/config/environment.js";
import { type Command, type CommandLine, local } from "../command-line/command.js";
import { fileOf, tlsOf } from "../command-line/connection-arguments.js";
import type { TransferOptions } from "./rest-client.js";

const credentialFlags = ["ca", "cert", "key", "token-file", "user", "password-file"] as const;

const common = {
  group: "index",
  operands: ["INDEX", "FILE"],
  flags: ["url", ...credentialFlags, "json"],
  forms: ["table", "json", "yaml"],
  read: optionsOf,
} as const;

export const transferCommands: readonly Command[] = [
  local({
    ...common,
    name: "export",
    summary: "Write the mapping, settings and documents of an index to a file",
    details: [
      "Reads from quidditch-node or OpenSearch, and writes OpenSearch's bulk format. FILE gets its",
      "name when it is complete. To resume an interrupted export, repeat the command.",
    ],
    run: async (options, context) => (await import("./export.js")).exportIndex(options, context),
  }),
  local({
    ...common,
    name: "import",
    summary: "Create an index from an export or a bulk file",
    details: [
      "Checks the whole file before it creates INDEX, which must not exist. FILE can be compressed",
      "with gzip. To resume an interrupted import, repeat the command.",
    ],
    exitStatusText: "79 FILE is truncated or invalid",
    run: async (options, context) => (await import("./import.js")).importIndex(options, context),
  }),
];

function optionsOf(line: CommandLine): TransferOptions {
  const [index = "", file = ""] = line.operands;
  if (/^[_<]|^\.{0,2}$|[*,/]/.test(index)) {
    throw line.error("INDEX must be the name of one index; put the address into --url");
  }
  const url = urlOf(line);
  const user = line.text("user");
  const passwordFile = line.text("password-file");
  if ((user === undefined) !== (passwordFile === undefined)) {
    throw line.error("--user and --password-file must be used together");
  }
  // The credentials in the environment belong to this cluster, and must not reach another server.
  const hasOwn = url.username !== "" || credentialFlags.some((flag) => line.has(flag));
  const isHttps = url.protocol === "https:";
  const variables = isHttps && !hasOwn ? adminVariables() : {};
  const tls = tlsOf(line, variables);
  const tokenFile = fileOf("token-file", line, variables);
  if (tls !== undefined && !isHttps) throw line.error("--ca needs an https:// address in --url");
  if (tokenFile !== undefined && tls === undefined) {
    throw line.error("a token requires TLS; name the CA certificate with --ca");
  }
  return { index, file, url, tls, tokenFile, user, passwordFile };
}

function urlOf(line: CommandLine): URL {
  const text = line.text("url")?.trim() ?? "localhost:9200";
  const scheme = line.has("ca") || adminVariables().ca !== "" ? "https" : "http";
  const url = URL.parse(text.includes("://") ? text : `${scheme}://${text}`);
  if (url !== null && /^https?:$/.test(url.protocol) && url.search + url.hash === "") return url;
  throw line.error("--url must be an address such as http://localhost:9200");
}
