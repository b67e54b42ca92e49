/**
 * The disk of a data node: an ext4 image that only the process of the node has mounted. Unlike a
 * tmpfs, it can lose what was not synced.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { run } from "./command.js";
import { diskBytes } from "./limits.js";
import type { Place } from "./places.js";

const mountAndRun = 'mount -o loop "$1" "$2" && shift 2 && exec "$@"';
/** The request EXT4_IOC_SHUTDOWN with the flag 2, which writes neither the journal nor the data. */
const shutDown = 'open(F, "<", $ARGV[0]) && ioctl(F, 0x8004587d, $f = pack("L", 2)) or die $!';

export class NodeDisk {
  /** Other processes see an empty folder. */
  readonly folder: string;
  readonly #image: string;

  constructor(place: Place) {
    this.folder = join(place.disk, "mounted");
    this.#image = join(place.disk, "image");
    mkdirSync(this.folder);
    const kibibytes = String(diskBytes / 1024);
    run(["mkfs.ext4", "-q", "-b", "4096", "-i", "4096", this.#image, kibibytes]);
  }

  /**
   * Command prefix that mounts the disk until the command exits. The process becomes that command.
   */
  get mounting(): readonly string[] {
    return ["unshare", "--mount", "sh", "-c", mountAndRun, "sh", this.#image, this.folder];
  }

  /** Discards all writes that are only in the cache. The process must be paused, then killed. */
  cutPower(pid: number): void {
    run(["perl", "-e", shutDown, `/proc/${String(pid)}/root${this.folder}`]);
  }

  /** The node must not run. */
  copy(name: string, target: string): void {
    run([...this.mounting, "cp", "-aT", join(this.folder, name), target]);
  }
}
