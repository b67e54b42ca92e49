/**
 * Writes the audit log, which has a JSON line for each requested change, whether it succeeded or
 * not. Callers do not wait until their line is written. While the file cannot be written, lines
 * wait in memory. If too many are waiting, new ones are lost and counted. If `audit.required` is
 * set, changes are rejected as long as the file cannot be written.
 */
import { type FileHandle, open, rename, stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";

import { Counter, Gauge, type Registry } from "prom-client";

import { assert } from "../../base/assert.js";
import type { Clock } from "../../base/clock.js";
import { counted } from "../../base/counted.js";
import { countedBlockBytes } from "../../base/files.js";
import { errorText, MasterError } from "../../base/errors.js";
import type { Logger } from "../../base/log.js";
import { pause } from "../../host/pause.js";
import { TokenBucket } from "../../base/token-buckets.js";

export const waitingBytesMax: number = 1024 * 1024;
const writtenAtOnceBytesMax: number = 64 * 1024;
export const retryMs = 1_000;
/** With less free space, changes are rejected if `audit.required` is set. */
const freeBytesMin: number = 1024 * 1024;
const nameLengthMax = 256;
/** Maximum number of items that a line shows from each list in a request. */
const namesCountMax = 10;
/** Rate limit for lines about denied requests, so that a client cannot fill the log. */
export const deniedBurstCount = 1_000;
export const deniedPerSecondCount = 10;
/** Maximum time for writing the last lines when the daemon stops. */
export const lastLinesMs = 200;

assert(writtenAtOnceBytesMax <= waitingBytesMax, "one write must not exceed the queue limit");
assert(waitingBytesMax <= freeBytesMin, "the free space minimum must cover a full queue");

export interface AuditEntry {
  readonly caller: {
    readonly name: string;
    readonly via: string;
    readonly roles: readonly string[];
    readonly limits?: { readonly role: string };
  };
  readonly from: string;
  /** The original caller, if another master or a data node has forwarded the request. */
  readonly onBehalfOf?: string | undefined;
  /** ID of the request, which also appears in its response and in other log lines. */
  readonly requestId?: string | undefined;
  readonly call: string;
  /** Only the names of indices, nodes and so on are logged: see {@link namesIn}. */
  readonly request?: unknown;
  readonly outcome: "allowed" | "denied" | "failed";
  readonly code?: string | undefined;
  /** Reason why the caller was not authenticated, from a fixed set of texts. */
  readonly reason?: string | undefined;
  readonly version?: number | undefined;
}

export interface Audit {
  write(entry: AuditEntry): void;
  /**
   * Must be called and awaited before a change.
   *
   * @throws MasterError if `audit.required` is set and the change cannot be logged.
   */
  beforeChange(): Promise<void> | undefined;
}

export interface AuditOptions extends AuditFileOptions {
  readonly isRequired: boolean;
  readonly nodeId: string;
  readonly release: string;
}

interface AuditDeps {
  readonly clock: Clock;
  readonly log: Logger;
}

export class AuditLog implements Audit {
  readonly #options: AuditOptions;
  readonly #deps: AuditDeps;
  readonly #file: AuditFile;
  readonly #denied: TokenBucket;
  #waiting: string[] = [];
  #waitingBytes = 0;
  #lostCount = 0;
  /** Number of denied requests that the rate limit has suppressed since the last logged one. */
  #suppressedCount = 0;
  #failure: string | undefined;
  #isWriting = false;
  #mustReopen = false;
  #isClosed = false;
  #written: Promise<void> = Promise.resolve();

  constructor(options: AuditOptions, deps: AuditDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#file = new AuditFile(options);
    const size = { burst: deniedBurstCount, perSecond: deniedPerSecondCount };
    this.#denied = new TokenBucket(size, deps.clock.monotonicMs());
    // This line shows restarts in the log, and tests whether the file can be written.
    this.#add({ started: options.release });
  }

  write(entry: AuditEntry): void {
    const { caller, from, onBehalfOf, requestId, call, request } = entry;
    const { outcome, code, reason, version } = entry;
    if (outcome === "denied" && !this.#denied.take(this.#deps.clock.monotonicMs())) {
      this.#suppressedCount += 1;
      return;
    }
    const { name, via, limits } = caller;
    const roles = limits === undefined ? caller.roles : [limits.role];
    const suppressedCount = outcome === "denied" ? this.#takeSuppressedCount() : undefined;
    this.#add({
      caller: name,
      via,
      roles,
      from,
      on_behalf_of: onBehalfOf,
      request_id: requestId === "" ? undefined : requestId,
      call,
      on: namesIn(request),
      outcome,
      code,
      reason,
      version,
      denied_without_line: suppressedCount,
    });
  }

  beforeChange(): Promise<void> | undefined {
    return this.#options.isRequired ? this.#requireWritable() : undefined;
  }

  get trouble(): string | undefined {
    if (this.#failure === undefined) return undefined;
    const { path, isRequired } = this.#options;
    const lost = `${String(this.#lostCount)} lost`;
    const counts = `${counted(this.#waiting.length, "line queued", "lines queued")}, ${lost}`;
    const effect = isRequired ? "; changes are rejected, because audit.required is set" : "";
    return `the audit log ${path} cannot be written (${this.#failure}): ${counts}${effect}`;
  }

  /** Closes the file, so that the next write opens the path again (for log rotation tools). */
  reopen(): void {
    this.#mustReopen = true;
    this.#startWriting();
  }

  async close(): Promise<void> {
    const { clock, log } = this.#deps;
    await Promise.race([this.#written, pause(clock, lastLinesMs)]);
    this.#isClosed = true;
    if (!this.#isWriting) await this.#file.close();
    const lostCount = this.#waiting.length;
    if (lostCount === 0) return;
    log.error({ event: "audit-lines-lost", lostCount }, "the last audit lines were not written");
  }

  expose(registry: Registry): void {
    const read = (): [number, number] => [this.#lostCount, this.#waiting.length];
    new Counter({
      name: "quidditch_master_audit_lines_lost_total",
      help: "Audit log lines lost because they could not be written",
      registers: [registry],
      collect() {
        this.reset();
        this.inc(read()[0]);
      },
    });
    new Gauge({
      name: "quidditch_master_audit_lines_waiting",
      help: "Audit log lines waiting to be written",
      registers: [registry],
      collect() {
        this.set(read()[1]);
      },
    });
  }

  #takeSuppressedCount(): number | undefined {
    const count = this.#suppressedCount;
    this.#suppressedCount = 0;
    return count === 0 ? undefined : count;
  }

  #add(fields: Readonly<Record<string, unknown>>): void {
    const time = new Date(this.#deps.clock.wallMs()).toISOString();
    const line = `${JSON.stringify({ time, node: this.#options.nodeId, ...fields })}\n`;
    const bytes = Buffer.byteLength(line);
    if (this.#waitingBytes + bytes > waitingBytesMax) {
      this.#lostCount += 1;
      return;
    }
    this.#waiting.push(line);
    this.#waitingBytes += bytes;
    if (this.#failure === undefined) this.#startWriting();
  }

  /** Writes in the background, including the lines that arrive in the meantime. */
  #startWriting(): void {
    if (this.#isWriting || this.#isClosed) return;
    this.#isWriting = true;
    this.#written = this.#writeAll();
  }

  async #writeAll(): Promise<void> {
    try {
      while (this.#mustReopen || this.#waiting.length > 0) {
        if (this.#mustReopen) await this.#file.close();
        this.#mustReopen = false;
        await this.#writeSome();
      }
      this.#onWritten();
    } catch (thrown) {
      this.#onFailed(thrown);
    }
    this.#isWriting = false;
  }

  async #writeSome(): Promise<void> {
    let [count, bytes] = [0, 0];
    for (const line of this.#waiting) {
      const lineBytes = Buffer.byteLength(line);
      if (count > 0 && bytes + lineBytes > writtenAtOnceBytesMax) break;
      count += 1;
      bytes += lineBytes;
    }
    if (count === 0) return;
    await this.#file.append(Buffer.from(this.#waiting.slice(0, count).join("")));
    this.#waiting.splice(0, count);
    this.#waitingBytes -= bytes;
  }

  #onWritten(): void {
    if (this.#failure === undefined) return;
    this.#failure = undefined;
    const fields = { event: "audit-written-again", lostCount: this.#lostCount };
    this.#deps.log.warn(fields, "the audit log can be written again");
  }

  #onFailed(thrown: unknown): void {
    const { clock, log } = this.#deps;
    const reason = errorText(thrown);
    const isFirstFailure = this.#failure === undefined;
    this.#failure = reason;
    if (isFirstFailure) {
      const { path, isRequired } = this.#options;
      const text = isRequired
        ? "the audit log cannot be written, so changes are rejected"
        : "the audit log cannot be written; changes are still accepted";
      log.error({ event: "audit-not-written", path, reason }, text);
    }
    clock.after(retryMs, () => {
      this.#startWriting();
    });
  }

  async #requireWritable(): Promise<void> {
    const { path } = this.#options;
    const freeBytes = await this.#file.freeBytes().catch(() => undefined);
    const isFull = freeBytes !== undefined && freeBytes < freeBytesMin;
    const why =
      this.#failure ?? (isFull ? `${String(freeBytes)} bytes free on its disk` : undefined);
    if (why === undefined) return;
    throw new MasterError(
      "overloaded",
      `the change was rejected: the audit log ${path} cannot be written (${why}), and audit.required ` +
        "is set; free space there, or use another master",
    );
  }
}

interface Names {
  readonly [field: string]: NameValue;
}
type NameValue = string | number | boolean | Names | readonly NameValue[];

const loggedFields: ReadonlySet<string> = new Set([
  "index_name",
  "index_names",
  "shard_id",
  "slot",
  "index",
  "indices",
  "alias",
  "aliases",
  "node_id",
  "node_ids",
  "from_node",
  "to_node",
  "replacement_id",
  "member_id",
  "peer_address",
  "name",
  "names",
  "repository",
  "snapshot",
  "policy",
  "policy_id",
  "action",
  "state",
  "point_in_time",
  "include_global_state",
  "dead_cluster_uuid",
  "role",
  "kind",
  "to",
  "key",
  "plan_id",
  "owner",
  "dry_run",
  "accept_data_loss",
  // Fields with nested objects that contain such names.
  "commands",
  "move",
  "cancel",
  "allocate_replica",
  "allocate_stale_primary",
  "allocate_empty_primary",
  "swap_primary",
  "shards",
  "changes",
  "actions",
  "add",
  "remove",
  "remove_index",
]);

/**
 * Returns the names of indices, nodes, members and so on in a request, or undefined if there are
 * none. The log contains nothing else of a request, so it cannot contain secrets.
 */
export function namesIn(request: unknown): Names | undefined {
  // CreateLimitedToken has its names in `token`. In other requests, that field is a secret.
  const { token } = (request ?? {}) as { readonly token?: unknown };
  const picked = pick(
    typeof token === "object" ? { ...token, ...(request as object) } : request,
    0,
  );
  return typeof picked === "object" && !Array.isArray(picked) ? (picked as Names) : undefined;
}

/** Objects and lists that are nested deeper than this are omitted from the line. */
const depthMax = 4;

/**
 * Copies only the `loggedFields` of a value, shortens long texts and lists, and omits empty values.
 */
function pick(value: unknown, depth: number): NameValue | undefined {
  if (typeof value === "string") return value === "" ? undefined : value.slice(0, nameLengthMax);
  if (typeof value === "number" || value === true) return value;
  if (typeof value !== "object" || value === null || depth > depthMax) return undefined;
  if (Array.isArray(value)) {
    const picked = value.slice(0, namesCountMax).map((one) => pick(one, depth + 1));
    const names = picked.filter((one) => one !== undefined);
    const leftCount = value.length - namesCountMax;
    if (leftCount > 0) names.push(`and ${String(leftCount)} more`);
    return names.length === 0 ? undefined : names;
  }
  const names = Object.entries(value)
    .filter(([field]) => loggedFields.has(field))
    .map(([field, inside]) => [field, pick(inside, depth + 1)] as const)
    .filter(([, inside]) => inside !== undefined);
  return names.length === 0 ? undefined : (Object.fromEntries(names) as Names);
}

interface AuditFileOptions {
  readonly path: string;
  readonly fileBytesMax: number;
  /** Number of files to keep, including the current one. */
  readonly filesCountMax: number;
}

interface Opened {
  readonly handle: FileHandle;
  /** Undefined if the path is not a regular file, for example if it is the standard output. */
  readonly inode: number | undefined;
  bytes: number;
}

/**
 * Appends to the audit file and rotates it when it is full. Also starts a new file if another
 * program, such as logrotate, has renamed or removed it. Only the owner can read the files that it
 * creates. Calls must not overlap.
 */
class AuditFile {
  readonly #options: AuditFileOptions;
  #opened: Opened | undefined;

  constructor(options: AuditFileOptions) {
    this.#options = options;
  }

  /** After a failed write, tries to remove any part of `lines` that has reached the file. */
  async append(lines: Buffer): Promise<void> {
    const { fileBytesMax } = this.#options;
    if (this.#opened !== undefined) await this.#noticeChanges(this.#opened);
    this.#opened ??= await this.#open();
    const isFull = this.#opened.bytes + lines.length > fileBytesMax && this.#opened.bytes > 0;
    if (isFull && this.#opened.inode !== undefined) {
      await this.close();
      await this.#rotate();
      this.#opened = await this.#open();
    }
    await write(this.#opened, lines);
  }

  async close(): Promise<void> {
    const opened = this.#opened;
    this.#opened = undefined;
    await opened?.handle.close();
  }

  async freeBytes(): Promise<number | undefined> {
    if (this.#opened !== undefined && this.#opened.inode === undefined) return undefined;
    const stats = await statfs(dirname(this.#options.path));
    return stats.bavail * countedBlockBytes(stats);
  }

  async #open(): Promise<Opened> {
    const handle = await open(this.#options.path, "a", 0o600);
    try {
      const stats = await handle.stat();
      if (!stats.isFile()) return { handle, inode: undefined, bytes: 0 };
      if ((stats.mode & 0o007) !== 0) await handle.chmod(stats.mode & 0o770);
      return { handle, inode: stats.ino, bytes: stats.size };
    } catch (thrown) {
      await handle.close();
      throw thrown;
    }
  }

  /** Closes the file if it is no longer at its path. Otherwise reads its current size. */
  async #noticeChanges(opened: Opened): Promise<void> {
    const stats = await stat(this.#options.path).catch(() => undefined);
    const inode = stats?.isFile() === true ? stats.ino : undefined;
    if (stats === undefined || inode !== opened.inode) await this.close();
    else opened.bytes = stats.size;
  }

  async #rotate(): Promise<void> {
    const { path, filesCountMax } = this.#options;
    for (let n = filesCountMax - 1; n >= 1; n -= 1) {
      const from = n === 1 ? path : `${path}.${String(n - 1)}`;
      try {
        await rename(from, `${path}.${String(n)}`);
      } catch (thrown) {
        if ((thrown as NodeJS.ErrnoException).code !== "ENOENT") throw thrown;
      }
    }
  }
}

async function write(opened: Opened, lines: Buffer): Promise<void> {
  const { handle, inode, bytes } = opened;
  try {
    for (let done = 0; done < lines.length;) {
      done += (await handle.write(lines, done)).bytesWritten;
    }
    opened.bytes += lines.length;
  } catch (thrown) {
    // An incomplete line would damage the next one.
    if (inode !== undefined) await handle.truncate(bytes).catch(() => undefined);
    throw thrown;
  }
}
