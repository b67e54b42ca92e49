/** Defines the help and arguments of the `tls` and `token` commands. */
import { accessRoles } from "../../common/base/access-role.js";
import { durationMs, host, name, wholeNumber } from "../../common/config/values.js";
import type { CertificateRequest } from "../../common/security/tls/authority.js";
import { local, online, type Command, type CommandLine } from "../command-line/command.js";
import {
  certificateDaysDefault,
  certificateDaysMax,
  overlapMsDefault,
  tokenMsMax,
  tokenMsMin,
} from "../limits.js";
import type { NewToken } from "./tokens.js";

/** Default of `cluster_name` in the configuration of the masters. */
const clusterNameDefault = "quidditch-cluster";

const rolesText = [
  "",
  "Roles: reader can read the state and metrics. coordination, for the nodes that route searches",
  "and writes, can also change indices. operator can also manage data nodes, copies and the",
  "leader. admin can do everything, and metrics can only read metrics.",
];

const indexText = "index, data stream or prefix such as 'logs-*'; repeatable";

export const accessCommands: readonly Command[] = [
  local({
    group: "tls",
    name: "init",
    flags: ["dir", "name"],
    summary: "Create a certificate authority",
    details: [
      "Its private key, ca.key, can issue certificates for masters. Do not store it on the",
      "machines of the cluster, and keep a backup.",
    ],
    read: (line) => ({
      directory: directoryOf(line),
      cluster: line.parse("--name", line.text("name") ?? clusterNameDefault, name),
    }),
    run: async (options, context) =>
      (await import("./certificates.js")).createAuthority(options, context),
  }),
  local({
    group: "tls",
    name: "issue",
    operands: ["KIND", "NAME"],
    flags: ["role", "dir", "host", "days"],
    summary: "Issue or renew a certificate",
    details: [
      "KIND is master, node (a data node) or client. For a data node, NAME must be its node ID.",
      "The files are written to the subdirectory NAME of the CA directory. Copy them to the",
      "machine that uses the certificate. After a renewal, the old one is valid until it expires.",
      ...rolesText,
    ],
    read: (line) => ({ directory: directoryOf(line), request: certificateOf(line) }),
    run: async (options, context) =>
      (await import("./certificates.js")).issueCertificate(options, context),
  }),
  local({
    group: "tls",
    name: "revoke",
    operands: ["NAME"],
    flags: ["dir", "yes"],
    summary: "Revoke all certificates that were issued to NAME",
    details: [
      "Copy revoked.txt from the CA directory to each master and each data node, to the path in",
      "tls.revoked_file. They then reject the certificates, without a restart.",
    ],
    read: (line) => ({ directory: directoryOf(line), holder: line.operand(0) }),
    run: async (options, context) =>
      (await import("./certificates.js")).revokeCertificates(options, context),
  }),
  local({
    group: "tls",
    name: "list",
    flags: ["dir", "json"],
    summary: "List certificates and their expiry dates",
    read: directoryOf,
    run: async (options, context) =>
      (await import("./certificates.js")).listCertificates(options, context),
  }),
  online({
    group: "token",
    name: "create",
    operands: ["NAME"],
    flags: ["role", "index", "expires", "overlap"],
    flagTexts: {
      role: "one of the roles above (required)",
      index: `${indexText} (new token: all)`,
      expires: "time until the token expires, such as 30d (never)",
    },
    summary: "Create an access token, or a new secret for one",
    details: [
      "Prints the secret, which is not shown again. Save it in a file that only its user can",
      "read. If the token exists, its old secret stays valid for the time in --overlap. A token",
      "with the role node is valid only for the data node NAME.",
      ...rolesText,
      "",
      "With --index, a token can use only those indices: shipper adds documents, reader searches",
      "them, and writer can also change documents and indices. The secret works as a password.",
    ],
    read: (line): NewToken => {
      const role = line.text("role");
      if (role === undefined) throw line.error("--role is required: the role of the token");
      return {
        name: line.operand(0),
        role,
        indices: [...line.texts("index")],
        expires_in_ms: line.value("expires", durationMs(tokenMsMin, tokenMsMax)) ?? 0,
        overlap_ms: line.value("overlap", durationMs(0, tokenMsMax)) ?? overlapMsDefault,
      };
    },
    run: async (options, context) => (await import("./tokens.js")).createToken(options, context),
  }),
  online({
    group: "token",
    name: "update",
    operands: ["NAME"],
    flags: ["index"],
    flagTexts: { index: `${indexText} (required)` },
    summary: "Replace the indices of an access token",
    details: [
      "The secret stays valid. If the indices change, the scrolls and tasks of the token end, including those that start in the next 10 s.",
    ],
    read: (line) => {
      const indices = [...line.texts("index")];
      if (indices.length === 0)
        throw line.error("--index is required: name all indices of the token");
      return { name: line.operand(0), indices };
    },
    run: async (options, context) => (await import("./tokens.js")).updateToken(options, context),
  }),
  online({
    group: "token",
    name: "list",
    summary: "List access tokens, their roles, indices and expiry dates",
    run: async (_options, context) => (await import("./tokens.js")).listTokens(context),
  }),
  online({
    group: "token",
    name: "revoke",
    operands: ["NAME"],
    flags: ["yes"],
    summary: "Revoke an access token and all its secrets",
    details: ["Masters reject the token within a second."],
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./tokens.js")).revokeToken(options, context),
  }),
];

function directoryOf(line: CommandLine): string {
  return line.text("dir") ?? "quidditch-tls";
}

function certificateOf(line: CommandLine): CertificateRequest {
  // Accepts `30d` as well as `30`.
  const days = line.text("days")?.replace(/\s*d(ays?)?$/i, "") ?? String(certificateDaysDefault);
  return {
    role: certifiedRole(line),
    name: line.parse("NAME", line.operand(1), name),
    hosts: line.texts("host").map((one) => line.parse("--host", one, host)),
    days: line.parse("--days", days, wholeNumber(1, certificateDaysMax)),
  };
}

function certifiedRole(line: CommandLine): CertificateRequest["role"] {
  const kinds = ["master", "node", "client"] as const;
  const kind = kinds.find((one) => one === line.operand(0));
  if (kind === undefined) throw line.error(`KIND must be one of ${kinds.join(", ")}`);
  const text = line.text("role");
  if (text === undefined) return kind;
  if (kind !== "client") throw line.error(`--role is only for clients, not for a ${kind}`);
  const roles = accessRoles.filter((one) => one !== "node");
  const role = roles.find((one) => one === text);
  if (role === undefined) throw line.error(`--role must be one of ${roles.join(", ")}`);
  return role;
}
