/** The access token of a page, and the errors of its requests. */

interface Cause {
  readonly reason?: unknown;
}

const tokenKey = "quidditch-token";

export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, reason: string) {
    super(reason);
    this.status = status;
  }
}

export function keepToken(token: string): void {
  sessionStorage.setItem(tokenKey, token);
}

/** If this is true and the login form is shown anyway, the server has rejected the token. */
export function hasToken(): boolean {
  return sessionStorage.getItem(tokenKey) !== null;
}

/** With `X-Requested-With`, a 401 opens no dialog for a password. */
export function accessHeaders(): Record<string, string> {
  const token = sessionStorage.getItem(tokenKey);
  // `fetch` throws for other characters. With this replacement, the server reports a wrong token.
  const sent = token?.replaceAll(/[^!-~]/g, "?");
  return {
    "x-requested-with": "fetch",
    ...(sent !== undefined && { authorization: `Bearer ${sent}` }),
  };
}

export async function refusalOf(response: Response): Promise<Refusal> {
  const { status } = response;
  const body = (await response.json().catch(() => undefined)) as { error?: unknown } | undefined;
  const error = body?.error as string | (Cause & { readonly root_cause?: Cause[] }) | undefined;
  // The outer reason can be just "all shards failed".
  const reason = typeof error === "string" ? error : (error?.root_cause?.[0] ?? error)?.reason;
  return new Refusal(
    status,
    typeof reason === "string" ? reason : `the response has status ${status}`,
  );
}
