/**
 * A Raft master that is ready to take over the cluster renews a notice in the Kubernetes API. A
 * move to Raft can wait for it, and so closes the log only for a moment. The notice is a hint: no
 * safety rule depends on it.
 *
 * The notice is a QuidditchMaster, because each installation has that resource and the rights to
 * it. Its name contains a dot, so no release lists it as a master (master-list.ts).
 */
import { MasterError } from "../../../common/base/errors.js";
import type { MemberDeps } from "../../cluster/machine/member-deps.js";
import { pause } from "../../../common/host/pause.js";
import { customGroup, customPath, type ObjectPlace } from "../client/paths.js";
import { failure, findObject, saveObject } from "../client/requests.js";
import type { KubeApi } from "../client/types.js";
import { requestTimeoutMs, takeoverNoticeMs, takeoverNoticeRenewMs } from "../limits.js";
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
    const found = await findObject(this.#kube, this.#path, options);
    const { renewedAt = "" } = (found?.status ?? {}) as { readonly renewedAt?: string };
    // Without a notice, the age is NaN and the comparison is false.
    return Math.abs(this.#nowMs() - Date.parse(renewedAt)) < takeoverNoticeMs;
  }

  /** Renews the notice while `isReady`, until the signal is aborted. Then tries to remove it. */
  async keep(
    self: MasterIdentity,
    isReady: () => boolean,
    signal: AbortSignal,
    { clock, logger }: Pick<MemberDeps, "clock" | "logger">,
  ): Promise<void> {
    let mayExist = false;
    let hasWarned = false;
    while (!signal.aborted) {
      try {
        if (isReady()) {
          mayExist = true;
          await this.#renew(self);
          hasWarned = false;
        }
      } catch (thrown) {
        if (!(thrown instanceof MasterError)) throw thrown;
        const text = `cannot report that this master is ready for the move: ${thrown.message}`;
        if (!hasWarned) logger.warn({ event: "move-waits", code: thrown.code }, text);
        hasWarned = true;
      }
      await pause(clock, takeoverNoticeRenewMs, signal);
    }
    // A notice that remains expires.
    if (mayExist) await this.#kube.call("DELETE", this.#path, options).catch(() => undefined);
  }

  async #renew(spec: MasterIdentity): Promise<void> {
    const found = await findObject(this.#kube, this.#path, options);
    const metadata = { ...found?.metadata, name: this.#name };
    const status = { renewedAt: new Date(this.#nowMs()).toISOString() };
    const body = { apiVersion: customGroup, kind: "QuidditchMaster", metadata, spec, status };
    const response = await saveObject(this.#kube, this.#collection, body, options);
    // After a conflict, another waiting master has renewed the notice.
    if (![200, 201, 409].includes(response.status)) throw failure(response);
  }
}
