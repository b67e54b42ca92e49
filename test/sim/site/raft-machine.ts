/** A machine for a Raft master that can move its cluster, wired like src/master/daemon/raft-mode.ts. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { exitCode } from "../../../src/common/base/errors.js";
import type { LogFields, Logger } from "../../../src/common/base/log.js";
import type {
  MemberOptions,
  OpenDeps,
} from "../../../src/master/cluster/raft-backend/member-options.js";
import type { RaftMember } from "../../../src/master/cluster/raft-backend/raft-member.js";
import { ApiLog } from "../../../src/master/kubernetes/moving/api-log.js";
import { MoveToKubernetes } from "../../../src/master/kubernetes/moving/move-to-kubernetes.js";
import { raftSideOf } from "../../../src/master/kubernetes/moving/raft-side.js";
import { takeOver } from "../../../src/master/kubernetes/moving/takeover.js";
import { dataPaths } from "../../../src/master/storage/data-directory.js";
import type { Disk } from "../../../src/master/storage/disk.js";
import type { ModelClient } from "../../support/kubernetes/model-client.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";
import { connect } from "../kubernetes/connect.js";
import { type Exit, type ProcessParts, SimMaster } from "../master.js";
import { dataDir, memberOptionsAt } from "../member-options.js";
import { drawText } from "../seeded.js";
import type { SiteMaster } from "./site-master.js";
import type { SiteContext } from "./site-context.js";
import { watchedApi } from "./watched-api.js";

export { dataDir };

export class RaftMachine extends SimMaster implements SiteMaster {
  readonly side = "raft";
  readonly name: string;
  exit: Exit | undefined;
  /** The flag --from-kubernetes of the next process. */
  fromKubernetes = false;
  /**
   * The Raft cluster of which the disk holds a member: 0 for that of the founders, or the ID of the
   * member that took the cluster over. Undefined until a member has run on the disk.
   */
  lineage: number | undefined;
  /** True once a master on this disk has sent a write to the log on the API. */
  hasWrittenLog = false;
  /** True once a master on this disk has found its own takeover entry in that log. */
  hasTakenOver = false;
  /** Returns more dependencies for each new member. */
  extraDeps: (parts: ProcessParts) => Partial<OpenDeps> = () => ({});
  client: ModelClient | undefined;
  moveAdmin: MoveToKubernetes | undefined;
  readonly #site: SiteContext;
  #parts: ProcessParts | undefined;

  /** The place is free at first. */
  constructor(place: number, site: SiteContext) {
    const { diskMinMs, diskMeanMs } = site.config;
    const disk = { latencyMinMs: diskMinMs, latencyMeanMs: diskMeanMs, extraMs: 0 };
    super(place, memberOptionsAt(place, site.config), site.masterDeps, {
      disk,
      clock: site.drawClock(place),
    });
    this.name = `m${String(place)}`;
    this.#site = site;
  }

  /** Starts a master with an empty disk. */
  install(options: Partial<MemberOptions>, fromKubernetes = false): void {
    this.replaceDisk(new MemoryDisk());
    this.lineage = undefined;
    this.hasWrittenLog = false;
    this.hasTakenOver = false;
    this.fromKubernetes = fromKubernetes;
    this.reconfigure({ join: false, joinsAsSpare: false, peers: [], ...options });
    this.#site.note(
      `${this.name} gets an empty disk: ${JSON.stringify({ ...options, fromKubernetes })}`,
    );
    this.start();
  }

  override startAfresh(): void {
    this.install({ join: true, peers: this.#site.raftPeers() });
  }

  override start(): void {
    if (!this.#site.mayStart(this)) return;
    if (!this.isUp) {
      this.exit = undefined;
      this.reconfigure({ featureVersion: this.#site.featureVersion });
    }
    super.start();
  }

  onApiWrite(): void {
    this.hasWrittenLog = true;
    this.#site.triggers.fire("raftWrite", this);
    const move = this.member?.running?.machine.state.cluster.backendMove;
    if (move?.phase === "cancelling") this.#site.triggers.fire("fenceWrite", this);
  }

  kill(): void {
    this.crash("kill");
  }

  /** Starts a copy of the state on the API, without a request to move. */
  async copyToApi(): Promise<void> {
    const state = this.member?.running?.machine.state;
    if (state === undefined || this.#parts === undefined) return;
    const log = this.#openLog(this.#parts);
    await log.begin(await log.read(), state);
  }

  /** Called when the process has ended. */
  disconnect(): void {
    this.client?.close();
    this.client = undefined;
    this.moveAdmin = undefined;
  }

  protected override moreDeps(parts: ProcessParts, disk: Disk): Partial<OpenDeps> {
    const site = this.#site;
    this.#parts = parts;
    this.client = connect(parts.loop, parts.name, site.masterDeps);
    const takeOverCluster: OpenDeps["takeOver"] = async (self, waiting) => {
      const { loop, random, onFatal } = parts;
      const newUuid = (): string => drawText(random, 22);
      const deps = { log: this.#openLog(parts), clock: loop.clock, newUuid, onFatal, ...waiting };
      const taken = await takeOver({ ...self, grpcAddress: this.options.grpcAddress }, deps);
      this.hasTakenOver = true;
      site.onTakenOver(self.memberId, taken.state.cluster.version);
      return taken;
    };
    return {
      disk: this.#guarded(disk),
      ...(this.fromKubernetes && { takeOver: takeOverCluster }),
      ...this.extraDeps(parts),
    };
  }

  protected override onListening(member: RaftMember, parts: ProcessParts): void {
    if (parts.loop.hasEnded) return;
    this.moveAdmin = new MoveToKubernetes({
      side: raftSideOf(member),
      openLog: () => this.#openLog(parts),
      clock: parts.loop.clock,
      logger: this.#moveLogger(parts),
      onFatal: parts.onFatal,
    });
    this.moveAdmin.start();
  }

  protected override onStopping(): void {
    this.moveAdmin?.close();
  }

  /** As with the systemd unit, a master stays down after the statuses 78 and 79. */
  protected override reactionTo(exit: Exit): "restart" | "stay down" | undefined {
    this.exit = exit;
    if (!this.#site.onExit(this, exit)) return undefined;
    const needsOperator = exit.code === exitCode.config || exit.code === exitCode.dataRefused;
    return needsOperator ? "stay down" : "restart";
  }

  protected override checkLog(fields: LogFields, text: string): void {
    this.#site.note(`${this.name} ${fields.event}: ${text}`);
    if (!this.#site.isDiskDamaged) super.checkLog(fields, text);
  }

  #openLog(parts: ProcessParts): ApiLog {
    const { loop, random, onFatal } = parts;
    const site = this.#site;
    const { nodeId, grpcAddress } = this.options;
    const client = assertDefined(this.client, "a running process has a connection");
    const memberId = random.uint32() + 1;
    return new ApiLog(
      { namespace: "default", cluster: "sim", ringSize: site.config.ringSize },
      { memberId, nodeId, grpcAddress, httpAddress: "", release: "sim" },
      {
        kube: watchedApi(client, { site, master: this, loop }),
        clock: loop.clock,
        logger: this.#moveLogger(parts),
        soon: loop.soon,
        newUuid: () => drawText(random, 22),
        onFatal,
      },
    );
  }

  #moveLogger({ log, loop }: ProcessParts): Logger {
    const note = (fields: LogFields, text: string): void => {
      if (loop.hasEnded) return;
      log.info(fields, text);
      this.#site.triggers.fire("moveLog", this);
    };
    return { ...log, info: note, warn: note, error: note };
  }

  /** Fails the run if the process deletes the log or the snapshots of a member. */
  #guarded(disk: Disk): Disk {
    const { directory, wal, snapshots, setAside } = dataPaths(dataDir);
    const remove = (path: string): Promise<void> => {
      const isData = [directory, wal, snapshots, setAside].includes(path);
      const isLoss = isData && this.lineage !== undefined && disk.stat(path) !== undefined;
      this.#site.findings.expect(!isLoss, "data directory", () => {
        return `${this.name} deletes ${path}, and does not move it to set-aside/`;
      });
      return disk.background.remove(path);
    };
    return { ...disk, background: { ...disk.background, remove } };
  }
}
