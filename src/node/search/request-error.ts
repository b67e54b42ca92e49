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
