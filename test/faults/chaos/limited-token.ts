/** The clients of documents have a limited token, which no fault may widen or invalidate. */
import { runAdmin } from "../../support/admin-program.js";
import type { JsonClient } from "../../support/node/json-client.js";

/** Returns the secret of a token that is named after its role. */
export async function createLimitedToken(
  endpoint: string,
  role: "reader" | "writer",
  indices: readonly string[],
): Promise<string> {
  const flags = ["--endpoint", endpoint, ...indices.flatMap((index) => ["--index", index])];
  const { stdout, stderr } = await runAdmin("token", "create", role, "--role", role, ...flags);
  const secret = /qm_\S+/.exec(stdout)?.[0];
  if (secret === undefined) throw new Error(`no token was created: ${stderr}`);
  return secret;
}

/** Returns a finding if the token sees one of the indices that the other clients create. */
export async function leakOf(
  client: JsonClient,
  url: string,
  allowed: readonly string[],
): Promise<string | undefined> {
  const read = <Body>(route: string): Promise<Body | undefined> =>
    client.send<Body>(url, route).then(
      (response) => (response?.status === 200 ? response.body : undefined),
      () => undefined,
    );
  const [ofMaster, ofNode] = await Promise.all([
    read<object>("GET /_alias"),
    read<{ indices: string[] }>("GET /_field_caps?fields=_id"),
  ]);
  const seen = [...Object.keys(ofMaster ?? {}), ...(ofNode?.indices ?? [])];
  const leaked = seen.find((name) => !allowed.includes(name));
  return leaked && `a limited token sees the index ${leaked}`;
}
