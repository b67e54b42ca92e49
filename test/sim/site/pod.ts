/** A master in Kubernetes mode that runs only while an operator has deployed it. */
import type { LogFields } from "../../../src/common/base/log.js";
import type { MoveAdmin } from "../../../src/master/cluster/member.js";
import { failureOf } from "../../../src/common/host/exit.js";
import { MasterError } from "../../../src/common/base/errors.js";
import type { KubeApi } from "../../../src/master/kubernetes/client/types.js";
import type { KubernetesMemberOptions } from "../../../src/master/kubernetes/log/kubernetes-member.js";
import type { ModelClient } from "../../support/kubernetes/model-client.js";
import { KubernetesMaster, type LogLevel } from "../kubernetes/master.js";
import type { EventLoop } from "../event-loop.js";
import type { Exit } from "../master.js";
import type { SiteMaster } from "./site-master.js";
import type { SiteContext } from "./site-context.js";
import { watchedApi } from "./watched-api.js";

const damageEvents =
  /^(?:log-(?:deleted|went-back|differs|lost|obsolete|unreadable)|snapshot-(?:deleted|unusable))$/;

export class Pod extends KubernetesMaster implements SiteMaster {
  readonly side = "kubernetes";
  readonly name: string;
  exit: Exit | undefined;
  isDeployed = false;
  readonly #site: SiteContext;

  constructor(place: number, site: SiteContext) {
    super(place, site.drawClock(place), site.masterDeps);
    this.name = `m${String(place)}`;
    this.#site = site;
  }

  get moveAdmin(): MoveAdmin | undefined {
    return this.member?.move;
  }

  deploy(): void {
    this.isDeployed = true;
    this.start();
  }

  override start(): void {
    if (!this.isDeployed || !this.#site.mayStart(this)) return;
    this.exit = undefined;
    super.start();
  }

  onApiWrite(): void {
    this.#site.triggers.fire("podWrite", this);
  }

  kill(): void {
    this.crash();
  }

  protected override moreOptions(): Partial<KubernetesMemberOptions> {
    return { featureVersion: this.#site.featureVersion };
  }

  protected override apiOf(client: ModelClient, loop: EventLoop): KubeApi {
    return watchedApi(client, { site: this.#site, master: this, loop });
  }

  /** Data nodes must not register with the empty cluster that these masters found before a move. */
  protected override isRouted(): boolean {
    return this.#site.belongsToCluster(this);
  }

  protected override expectsExit(thrown: unknown): boolean {
    this.exit = { code: failureOf(thrown).code, message: MasterError.from(thrown).message };
    return this.#site.onExit(this, this.exit);
  }

  protected override checkLog(_level: LogLevel, { event }: LogFields, text: string): void {
    const site = this.#site;
    site.note(`${this.name} ${event}: ${text}`);
    site.findings.expect(site.isApiDamaged || !damageEvents.test(event), "trust", () => {
      return `${this.name} reports damage in an intact log: ${text}`;
    });
  }
}

/** Last applied position, or 0 if the master does not run. */
export function positionOf({ member }: Pod): number {
  return member?.status()?.position ?? 0;
}
