/** Reads and writes the single Kubernetes objects that the hooks need. */
import { exitCode, FatalError } from "../../common/base/errors.js";
import type { KubeApi, KubeBody, KubeMethod } from "../../master/kubernetes/client/types.js";

const timeoutMs = 5_000;

export class Objects {
  readonly #kube: Pick<KubeApi, "call">;

  constructor(kube: Pick<KubeApi, "call">) {
    this.#kube = kube;
  }

  /** Returns undefined if the object does not exist. */
  async find<Body = KubeBody>(path: string): Promise<Body | undefined> {
    const { status, body } = await this.#kube.call("GET", path, { timeoutMs });
    if (status === 404) return undefined;
    if (status === 200) return body as Body;
    throw rejection("GET", path, body);
  }

  /** An object with a `resourceVersion` replaces only that version. Any other one must be new. */
  async save(collection: string, body: Pick<KubeBody, "metadata">): Promise<void> {
    const { name, resourceVersion } = body.metadata ?? {};
    const isNew = resourceVersion === undefined;
    const [method, path] = isNew
      ? (["POST", collection] as const)
      : (["PUT", `${collection}/${name}`] as const);
    const response = await this.#kube.call(method, path, { body, timeoutMs });
    if (response.status >= 300) throw rejection(method, path, response.body);
  }

  /** A server-side apply, which takes its fields from other managers. */
  async apply(path: string, body: object, manager: string): Promise<void> {
    const target = `${path}?fieldManager=${manager}&force=true`;
    const response = await this.#kube.call("PATCH", target, { body, timeoutMs, isApply: true });
    if (response.status >= 300) throw rejection("PATCH", path, response.body);
  }

  async patch(path: string, body: object): Promise<void> {
    const response = await this.#kube.call("PATCH", path, { body, timeoutMs });
    if (response.status >= 300) throw rejection("PATCH", path, response.body);
  }

  /** A missing object counts as deleted. */
  async delete(path: string): Promise<void> {
    const { status, body } = await this.#kube.call("DELETE", path, { timeoutMs });
    if (status >= 300 && status !== 404) throw rejection("DELETE", path, body);
  }
}

function rejection(method: KubeMethod, path: string, { message }: KubeBody): FatalError {
  const text = `the Kubernetes API has rejected ${method} ${path}: ${message}`;
  return new FatalError(exitCode.temporary, text);
}
