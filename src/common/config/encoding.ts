/** Decodes configuration and TLS files in UTF-8 or UTF-16, as editors and shells write them. */

/** Without a byte order mark, the positions of zero bytes distinguish UTF-8 from UTF-16. */
export function decoded(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

export function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}
