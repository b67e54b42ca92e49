/**
 * A Raft master that is ready to take over the cluster renews a notice in the Kubernetes API. A
 * move to Raft can wait for it, and so closes the log only for a moment. The notice is a hint: no
 * safety rule depends on it.
 *
 * The notice is a QuidditchMaster, because each installation has that resource and the rights to
 * it. Its name contains a dot, so no release lists it as a master (master-list.ts).
 */
import { customGroup, customPath, type ObjectPlace } from "../client/paths.js";
import type { KubeApi } from "../client/types.js";
import { requestTimeoutMs, takeoverNoticeMs } from "../limits.js";
import { failure } from "./log-ring.js";
import type { MasterIdentity } from "./master-list.js";

const options = { timeoutMs: requestTimeoutMs };

export class TakeoverNotice {
  readonly #kube: KubeApi;
  readonly #nowMs: () => number;
  readonly #collection: string;
  readonly #name: string;

  /** @param nowMs The API server's clock. */
  constructor(kube: KubeApi, { namespace, cluster }: ObjectPlace, nowMs: () => number) {
    this.#kube = kube;
    this.#nowMs = nowMs;
    this.#collection = customPath(namespace, "quidditchmasters");
    this.#name = `${cluster}.takeover`;
  }

  get #path(): string {
    return `${this.#collection}/${this.#name}`;
  }

  /** @throws MasterError `no_leader`. */
  async isCurrent(): Promise<boolean> {
    const found = await this.#kube.call("GET", this.#path, options);
    if (found.status === 404) return false;
    if (found.status !== 200) throw failure(found);
    const { renewedAt = "" } = (found.body.status ?? {}) as { readonly renewedAt?: string };
    return Math.abs(this.#nowMs() - Date.parse(renewedAt)) < takeoverNoticeMs;
  }

  /** @throws MasterError `no_leader`. */
  async renew(spec: MasterIdentity): Promise<void> {
    const found = await this.#kube.call("GET", this.#path, options);
    const isNew = found.status === 404;
    if (!isNew && found.status !== 200) throw failure(found);
    const metadata = { ...(!isNew && found.body.metadata), name: this.#name };
    const status = { renewedAt: new Date(this.#nowMs()).toISOString() };
    const body = { apiVersion: customGroup, kind: "QuidditchMaster", metadata, spec, status };
    const response = isNew
      ? await this.#kube.call("POST", this.#collection, { ...options, body })
      : await this.#kube.call("PUT", this.#path, { ...options, body });
    // After a conflict, another waiting master has renewed the notice.
    if (![200, 201, 409].includes(response.status)) throw failure(response);
  }

  /** @throws MasterError `no_leader`. */
  async remove(): Promise<void> {
    await this.#kube.call("DELETE", this.#path, options);
  }
}
