/**
 * The logger interface. Each event is one line: `fields` contain the name of the event and its
 * values, with units in their keys, and the text is a short sentence without values. Code without
 * I/O, such as raft/ and state/, never logs.
 */

/** `event` is a stable name in kebab-case. */
export type LogFields = { readonly event: string } & NoLineKeys & Readonly<Record<string, unknown>>;

/** Keys that are reserved, because each line already has them. */
export interface NoLineKeys {
  readonly level?: never;
  readonly time?: never;
  readonly msg?: never;
}

/**
 * error: an operator must act. warn: an operator may have to act. info: rare events. debug: details
 * such as individual network messages.
 */
export interface Logger {
  error(fields: LogFields, text: string): void;
  warn(fields: LogFields, text: string): void;
  info(fields: LogFields, text: string): void;
  debug(fields: LogFields, text: string): void;
  child(bindings: NoLineKeys & Readonly<Record<string, unknown>>): Logger;
}
