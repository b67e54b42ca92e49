/**
 * The list of running masters in Kubernetes mode, where the replicated log is stored in the
 * Kubernetes API. Each master regularly renews an object with its addresses and log position.
 * Administrators list these objects with `kubectl get quidditchmasters`.
 */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import { type ClusterPlace, customGroup, customPath, objectName } from "../client/paths.js";
import { failure, findObject, saveObject } from "../client/requests.js";
import type { KubeApi, KubeBody, KubeCallOptions } from "../client/types.js";
import { masterForgottenMs, masterRenewMs, masterSilentMs, slowRetryMs } from "../limits.js";
import type { WriterIdentity } from "./log-writer.js";

export interface MasterIdentity extends WriterIdentity {
  readonly httpAddress: string;
  /** Newest feature version (state/versions.ts) that the master supports. */
  readonly featureVersionMax: number;
  readonly release: string;
}

export interface ListedMaster extends MasterIdentity {
  /** Last log position that the master had applied at its last renewal. */
  readonly position: number;
  /** True if the master had found the log damaged at its last renewal. */
  readonly isDamaged: boolean;
  readonly renewedAt: string;
  /** Time since its last renewal, by the API server's clock. */
  readonly silentMs: number;
}

export interface MasterListDeps {
  readonly kube: KubeApi;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The API server's clock, because a wrong clock of one master must not affect the list. */
  readonly nowMs: () => number;
  readonly position: () => number;
  readonly isDamaged: () => boolean;
  readonly leads: () => boolean;
  /** Called with each list, which includes masters that have probably ended. */
  readonly onListed?: (masters: readonly ListedMaster[], requestedMs: number) => void;
}

/** An annotation, because older CustomResourceDefinitions would drop a new field of the status. */
const damagedAnnotation = "quidditch.io/log-damaged";

interface MasterStatus {
  readonly position: number;
  readonly renewedAt: string;
}

export class MasterList {
  readonly #deps: MasterListDeps;
  readonly #self: MasterIdentity;
  readonly #path: string;
  readonly #cluster: string;
  readonly #options: KubeCallOptions;
  #known: readonly ListedMaster[] = [];
  #timer: TimerHandle | undefined;
  #isStopped = false;
  #renewal: Promise<unknown> = Promise.resolve();

  constructor(deps: MasterListDeps, self: MasterIdentity, options: ClusterPlace) {
    this.#deps = deps;
    this.#self = self;
    this.#path = customPath(options.namespace, "quidditchmasters");
    this.#cluster = options.cluster;
    this.#options = { timeoutMs: options.requestTimeoutMs };
  }

  get known(): readonly ListedMaster[] {
    return this.#known;
  }

  async start(): Promise<void> {
    await this.renew();
    await this.refresh();
    this.#scheduleRenewal();
  }

  /**
   * Returns the masters that have renewed their objects recently.
   *
   * @throws MasterError `no_leader`.
   */
  async refresh(): Promise<readonly ListedMaster[]> {
    await this.list();
    return this.#known;
  }

  /** Like {@link refresh}, but also returns masters that have probably ended. */
  async list(): Promise<readonly ListedMaster[]> {
    const requestedMs = this.#deps.clock.monotonicMs();
    const response = await this.#deps.kube.call("GET", `${this.#path}?limit=500`, this.#options);
    if (response.status !== 200) throw failure(response);
    const listed = (response.body.items ?? [])
      // Another cluster may have its masters in the same namespace.
      .filter(({ metadata, spec }) => metadata?.name === this.#nameOf(spec as MasterIdentity))
      .map((object) => this.#parse(object));
    this.#deps.onListed?.(listed, requestedMs);
    if (this.#deps.leads()) {
      const expired = listed.filter(({ silentMs }) => silentMs >= masterForgottenMs);
      for (const master of expired) await this.#delete(master);
    }
    this.#known = listed
      .filter(({ silentMs }) => silentMs < masterSilentMs)
      .sort((a, b) => a.memberId - b.memberId);
    return listed;
  }

  /**
   * Publishes the current position of this master.
   *
   * @throws MasterError `no_leader`.
   */
  renew(): Promise<void> {
    const renewal = this.#renewal.then(() => this.#write());
    this.#renewal = renewal.catch(() => undefined);
    return renewal;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#delete(this.#self);
  }

  /** While the log is damaged, renewals are frequent, because a rewrite waits for one. */
  #scheduleRenewal(leftMs = masterRenewMs): void {
    if (this.#isStopped) return;
    this.#timer = this.#deps.clock.after(slowRetryMs, () => {
      if (leftMs > slowRetryMs && !this.#deps.isDamaged()) {
        this.#scheduleRenewal(leftMs - slowRetryMs);
        return;
      }
      this.renew()
        .then(() => this.refresh())
        .catch((thrown: unknown) => {
          const { code, message } = MasterError.from(thrown);
          this.#deps.logger.debug({ event: "masters-unknown", code }, message);
        })
        .finally(() => {
          this.#scheduleRenewal();
        });
    });
  }

  /** Creates or updates the object of this master, which no other process writes. */
  async #write(): Promise<void> {
    const { kube, nowMs, position, isDamaged } = this.#deps;
    const name = this.#nameOf(this.#self);
    const options = { ...this.#options, metadataOf: "object" } as const;
    const found = await findObject(kube, `${this.#path}/${name}`, options);
    const { resourceVersion = "" } = found?.metadata ?? {};
    const metadata = {
      name,
      ...(resourceVersion !== "" && { resourceVersion }),
      ...(isDamaged() && { annotations: { [damagedAnnotation]: "true" } }),
    };
    const renewedAt = new Date(nowMs()).toISOString();
    const status: MasterStatus = { position: position(), renewedAt };
    const object = { apiVersion: customGroup, kind: "QuidditchMaster", metadata };
    const body = { ...object, spec: this.#self, status };
    if (this.#isStopped) return;
    const response = await saveObject(kube, this.#path, body, this.#options);
    if (response.status !== 200 && response.status !== 201) throw failure(response);
  }

  async #delete(master: MasterIdentity): Promise<void> {
    await this.#deps.kube.call("DELETE", `${this.#path}/${this.#nameOf(master)}`, this.#options);
  }

  #nameOf({ nodeId }: MasterIdentity): string {
    return `${this.#cluster}-${objectName(nodeId)}`;
  }

  #parse({ metadata, spec, status }: KubeBody): ListedMaster {
    const self = spec as MasterIdentity;
    const { position = 0, renewedAt = "" } = (status ?? {}) as Partial<MasterStatus>;
    const silentMs = this.#deps.nowMs() - (Date.parse(renewedAt) || 0);
    const isDamaged = metadata?.annotations?.[damagedAnnotation] !== undefined;
    return { ...self, position, isDamaged, renewedAt, silentMs: Math.max(0, silentMs) };
  }
}
