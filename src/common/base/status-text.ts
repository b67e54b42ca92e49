/**
 * Shortens and cleans up the messages of gRPC statuses. They are percent-encoded in a header, so
 * one character can take up to 12 bytes. If the metadata is too large, clients drop the whole
 * status.
 */
import { grpcStatus } from "./errors.js";

/** Clients allow 8 KiB for all metadata. */
export const statusTextBytesMax = 4096;

/**
 * Shortens a text to `statusTextBytesMax`, and replaces lone surrogates, which cannot be encoded.
 */
export function statusText(text: string): string {
  let bytes = 0;
  let end = 0;
  for (const character of text) {
    bytes += encodedBytes(character);
    if (bytes > statusTextBytesMax) break;
    end += character.length;
  }
  return text.slice(0, end).replace(/\p{Surrogate}/gu, "\ufffd");
}

/** Returns the encoded size of a character in the worst case: grpc-js escapes it as in a URI. */
function encodedBytes(character: string): number {
  const code = character.codePointAt(0) ?? 0;
  if (code < 0x80) return /[\w;,/?:@&=+$.!~*'()#-]/.test(character) ? 1 : 3;
  if (code < 0x800) return 6;
  return code < 0x1_0000 ? 9 : 12;
}

const connectionErrorPattern =
  /No connection established|Name resolution failed|Connection dropped|^(read|write) E[A-Z]+/;

/**
 * Returns the cause from a connection error of grpc-js, or undefined for other errors. Removes
 * timestamps and the numbers and file names in OpenSSL errors, so that equal errors have equal
 * texts.
 */
export function connectionErrorText(details: string): string | undefined {
  if (!connectionErrorPattern.test(details)) return undefined;
  return details
    .replace(/No connection established\. Last error: (Error: )?/, "")
    .replace(/\. Resolution note: .*$/s, "")
    .replace(/ \(\d{4}-\d\d-\d\dT[\d:.]+Z\)/g, "")
    .replace(/\b[0-9A-F]{8,16}:error:[0-9A-F]+:([^:]*:)([^:]*:)([^:]*):.*$/s, "$1 $3")
    .replace(/[.\s]+$/, "");
}

/**
 * Explains why a master does not respond. Returns "" if the cause is unknown or can be a problem of
 * the caller, such as missing credentials.
 */
export function unreachableReason(error?: { code: number; details: string }): string {
  if (error === undefined) return "";
  if (error.code === grpcStatus.deadlineExceeded)
    return "its machine or the network does not respond";
  const known = [
    [/ECONNREFUSED/, "its machine responds, but no master runs there"],
    [/EHOSTUNREACH|ENETUNREACH/, "there is no route to its machine"],
    [/certificate has expired/, "its certificate has expired"],
  ] as const;
  return known.find(([pattern]) => pattern.test(error.details))?.[1] ?? "";
}
