/** A document or a search that is rejected. The store is not affected. */

export class RequestError extends Error {
  override readonly name = "RequestError";
  /** OpenSearch's name for the error, such as `mapper_parsing_exception`. */
  readonly type: string;

  constructor(type: string, reason: string) {
    super(reason);
    this.type = type;
  }
}

/** A column is too large to derive, so the search needs the rebuild of its segment. */
export class PendingColumnError extends RequestError {
  constructor(name: string) {
    const reason =
      `the shard is still indexing field [${preview(name)}] after a change of the mapping; ` +
      "repeat the request later, with a new scroll or point in time if it has one";
    super("timeout_exception", reason);
  }
}

export function invalidValue(reason: string): RequestError {
  return new RequestError("illegal_argument_exception", reason);
}

export function mapperError(reason: string): RequestError {
  return new RequestError("mapper_parsing_exception", reason);
}

/** Returns the start of a value from a request, for an error message. */
export function preview(value: unknown): string {
  const text = typeof value === "string" ? value : JSON.stringify(value ?? null);
  return text.length > 100 ? `${text.slice(0, 100)}...` : text;
}
