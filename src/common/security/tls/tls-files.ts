/**
 * Reads and parses the TLS files of a listener or client: CAs, certificate, key and revoked serial
 * numbers. The result is a {@link TlsFiles}. Errors say which file is wrong and how to repair it.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { open } from "node:fs/promises";
import type { SecureContext } from "node:tls";

import { errorText, exitCode, FatalError } from "../../base/errors.js";
import { readFailure, exposureOf } from "../../base/files.js";
import { shellWord } from "../../base/text.js";
import { decoded } from "../../config/encoding.js";
import { comparableSerial, type Identity, identityOf } from "./identity.js";
import { fileBytesMax } from "./limits.js";
import { newContext } from "./secure-context.js";

type TlsFile = "ca" | "cert" | "key" | "revoked";

export interface TlsPaths {
  readonly ca: string;
  /** The certificate, followed by its intermediate certificates. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly revoked?: string | undefined;
  /** Setting or flag that names each file, for messages. */
  readonly namedBy?: Readonly<Partial<Record<TlsFile, string>>> | undefined;
}

export type TlsTexts = Readonly<Record<TlsFile, string>>;

export interface TlsFiles extends TlsTexts {
  readonly cas: readonly X509Certificate[];
  /** The certificate, then intermediate certificates. Undefined if a client has no certificate. */
  readonly chain: readonly [X509Certificate, ...X509Certificate[]] | undefined;
  readonly identity: Identity | undefined;
  readonly revokedSerials: ReadonlySet<string>;
  readonly context: SecureContext;
}

/** @throws RejectedFile if a file cannot be read, or if other users can read the key. */
export async function readTexts(paths: TlsPaths): Promise<TlsTexts> {
  const [ca, cert, key, revoked] = await Promise.all([
    readTlsFile(paths, "ca"),
    readTlsFile(paths, "cert"),
    readTlsFile(paths, "key"),
    readTlsFile(paths, "revoked"),
  ]);
  return { ca, cert, key, revoked };
}

export function readTlsFile(paths: TlsPaths, file: TlsFile): Promise<string> {
  const path = paths[file];
  if (path === undefined) return Promise.resolve("");
  return readText(path, { isSecret: file === "key", namedBy: paths.namedBy?.[file] });
}

interface TextFile {
  readonly isSecret: boolean;
  readonly namedBy: string | undefined;
}

/** @throws RejectedFile if the file cannot be read, or if it is secret and others can read it. */
export async function readText(path: string, { isSecret, namedBy }: TextFile): Promise<string> {
  let file;
  try {
    file = await open(path);
    const { mode, size } = await file.stat();
    const exposure = isSecret ? exposureOf(path, { mode, secret: "key" }) : undefined;
    if (exposure !== undefined) throw new RejectedFile(path, { reason: exposure });
    if (size > fileBytesMax) {
      const reason = `the file has more than ${String(fileBytesMax)} bytes`;
      throw new RejectedFile(path, { reason, advice: "check the path" });
    }
    return decoded(await file.readFile());
  } catch (thrown) {
    if (thrown instanceof RejectedFile) throw thrown;
    const reason = readFailure(thrown) ?? errorText(thrown);
    throw new RejectedFile(path, { reason, namedBy });
  } finally {
    await file?.close();
  }
}

/**
 * Parses and validates the texts of the files.
 *
 * @throws RejectedFile if a file has the wrong content, or if the key does not match the
 * certificate.
 */
export function parseTlsFiles(paths: TlsPaths, texts: TlsTexts): TlsFiles {
  const cas = certificatesIn(paths.ca, texts.ca);
  const revokedSerials = serialsIn(paths.revoked ?? "", texts.revoked);
  const common = { ...texts, cas, revokedSerials };
  const { cert, key = "" } = paths;
  if (cert === undefined) {
    return { ...common, chain: undefined, identity: undefined, context: newContext(cas) };
  }
  const chain = certificatesIn(cert, texts.cert);
  const privateKey = privateKeyIn(key, texts.key);
  const position = chain.findIndex((certificate) => certificate.checkPrivateKey(privateKey));
  if (position === -1) {
    const advice = "copy the certificate and its key together";
    throw new RejectedFile(cert, { reason: `${key} is not the key of this certificate`, advice });
  }
  if (position > 0) {
    const reason = `the certificate of ${key} comes after ${String(position)} other certificates`;
    throw new RejectedFile(cert, { reason, advice: "move it to the beginning of the file" });
  }
  try {
    const context = newContext(cas, { chain, key: privateKey });
    return { ...common, chain, identity: identityOf(chain[0]), context };
  } catch (thrown) {
    throw unsupported(cert, thrown);
  }
}

const strongKeys =
  "issue a certificate with an ECDSA P-256 key, or an RSA key of 2048 bits or more";
const unsupportedReasons: readonly (readonly [RegExp, string])[] = [
  [/KEY_TOO_SMALL/, "the key of this certificate or of its CA is too short"],
  [/MD_TOO_WEAK/, "the signature of this certificate or of its CA uses a weak hash function"],
  [/NO_SUITABLE_SIGNATURE_ALGORITHM/, "TLS 1.3 does not support the type of its key"],
];

export function unsupported(path: string, thrown: unknown): RejectedFile {
  const code = thrown instanceof Error && "code" in thrown ? String(thrown.code) : String(thrown);
  const [, known] = unsupportedReasons.find(([pattern]) => pattern.test(code)) ?? [];
  const reason = known ?? `OpenSSL cannot use this certificate (${code})`;
  return new RejectedFile(path, { reason, advice: strongKeys });
}

/** @throws RejectedFile if the revocation file is unreadable or not a list of serial numbers. */
export async function withNewRevocations(paths: TlsPaths, tlsFiles: TlsFiles): Promise<TlsFiles> {
  const revoked = await readTlsFile(paths, "revoked");
  if (revoked === tlsFiles.revoked) return tlsFiles;
  return { ...tlsFiles, revoked, revokedSerials: serialsIn(paths.revoked ?? "", revoked) };
}

function serialsIn(path: string, text: string): Set<string> {
  if (text.includes("BEGIN X509 CRL")) {
    const list = `openssl crl -in ${shellWord(path)} -noout -text | sed -n 's/ *Serial Number: //p' > NEW_FILE`;
    const reason = "this is a CRL, but the file must have a serial number in each line";
    throw new RejectedFile(path, { reason, advice: `convert it: ${list}` });
  }
  const serials = new Set<string>();
  for (const [at, line] of text.split("\n").entries()) {
    const word = line.replace(/#.*/, "").replaceAll(":", "").trim();
    if (word === "") continue;
    if (!/^[\da-f]+$/i.test(word)) {
      const reason = "this line is not a hexadecimal serial number";
      throw new RejectedFile(`${path}:${String(at + 1)}`, { reason });
    }
    serials.add(comparableSerial(word));
  }
  return serials;
}

type Content = "certificate" | "key";

const copyAgain = "copy the file again";

/**
 * Accepts text around the PEM blocks, indentation and any line ends.
 *
 * @throws RejectedFile if the file has no certificate, or one that is incomplete or damaged.
 */
function certificatesIn(path: string, text: string): [X509Certificate, ...X509Certificate[]] {
  const lines = pemLines(text);
  const blocks = lines.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const begun = lines.match(/-----BEGIN CERTIFICATE-----/g) ?? [];
  if (blocks.length < begun.length) {
    const reason = `the file ends before the end of certificate ${String(blocks.length + 1)}`;
    throw new RejectedFile(path, { reason, advice: copyAgain });
  }
  const [first, ...others] = blocks.map((block, at) => {
    try {
      return new X509Certificate(block);
    } catch {
      const reason = `certificate ${String(at + 1)} in the file is damaged`;
      throw new RejectedFile(path, { reason, advice: copyAgain });
    }
  });
  if (first !== undefined) return [first, ...others];
  throw new RejectedFile(path, missingContentProblem("certificate", path, text));
}

function privateKeyIn(path: string, text: string): KeyObject {
  try {
    return createPrivateKey(pemLines(text));
  } catch {
    throw new RejectedFile(path, missingContentProblem("key", path, text));
  }
}

/** OpenSSL accepts neither indentation nor empty lines within a block. */
function pemLines(text: string): string {
  const lines = text.split(/[\r\n]+/).map((line) => line.trim());
  return `${lines.filter((line) => line !== "").join("\n")}\n`;
}

/** Explains why a file has no usable certificate or key, from what the file contains instead. */
function missingContentProblem(
  content: Content,
  path: string,
  text: string,
): Pick<FileProblem, "reason" | "advice"> {
  const name = content === "key" ? "private key" : "certificate";
  if (text.trim() === "") return { reason: "the file is empty", advice: copyAgain };
  // Decoding has replaced invalid bytes with U+FFFD.
  if (/[\0-\x08\x0e-\x1f\uFFFD]/.test(text)) {
    const convert = `openssl ${content === "key" ? "pkey" : "x509"} -inform der`;
    return {
      reason: "the file is not in PEM format, but binary",
      advice: `if its format is DER, convert it: ${convert} -in ${shellWord(path)} -out NEW_FILE`,
    };
  }
  if (content === "key" && text.includes("ENCRYPTED")) {
    return {
      reason: "the private key has a password",
      advice: `remove the password: openssl pkey -in ${shellWord(path)} -out NEW_FILE`,
    };
  }
  const isOther = text.includes(content === "key" ? "BEGIN CERTIFICATE-" : "PRIVATE KEY-");
  const other =
    content === "key" ? "a certificate, but no private key" : "a key, but no certificate";
  if (isOther) return { reason: `the file has ${other}`, advice: "check the paths of both files" };
  if (text.includes("-----BEGIN"))
    return { reason: `the ${name} in the file is incomplete or damaged`, advice: copyAgain };
  return { reason: `the file has no ${name} in PEM format`, advice: "check the path" };
}

export interface FileProblem {
  readonly path: string;
  readonly namedBy?: string | undefined;
  /** Clause without a full stop. */
  readonly reason: string;
  /** Remedy as a clause, or empty if `commands` are enough. */
  readonly advice: string;
  /** Commands that repair the problem, without the program name `quidditch-admin`. */
  readonly commands: readonly string[];
}

export class RejectedFile extends FatalError {
  readonly problem: FileProblem;

  constructor(path: string, problem: Pick<FileProblem, "reason"> & Partial<FileProblem>) {
    const complete = { advice: "", commands: [], ...problem, path };
    super(exitCode.config, problemText(complete));
    this.problem = complete;
  }
}

export function problemText({ path, namedBy, reason, advice, commands }: FileProblem): string {
  const place = namedBy === undefined ? path : `${path} (${namedBy})`;
  const remedy = advice === "" ? "" : `; ${advice}`;
  const run = commands.map((command) => `: quidditch-admin ${command}`).join("");
  return `${place}: ${reason}${remedy}${run}`;
}
