/**
 * Reads statistics of this machine from `/proc` and `/sys`, for `/_nodes`. On systems other than
 * Linux, the statistics are 0.
 */
import { readFile, readdir, stat } from "node:fs/promises";

export interface MachineStats {
  readonly swap: { readonly totalBytes: number; readonly freeBytes: number };
  /** Address space of this process. */
  readonly virtualBytes: number;
  readonly threadsCount: number;
  readonly volume: Volume;
  readonly group: ControlGroup;
}

export interface Volume {
  readonly directory: string;
  readonly mount: string;
  readonly type: string;
  /** Undefined if the volume is not on a block device. */
  readonly device: { readonly name: string; readonly counters: object } | undefined;
}

export interface ControlGroup {
  readonly cpuPath: string;
  readonly memoryPath: string;
  readonly usageNanos: number;
  readonly periodMicros: number;
  /** CPU time that the cgroup may use in each period, or -1 if there is no limit. */
  readonly quotaMicros: number;
  readonly periodsCount: number;
  readonly throttledCount: number;
  readonly throttledNanos: number;
  readonly memoryLimit: string;
  readonly memoryUsage: string;
}

export const unknownMachine: MachineStats = {
  swap: { totalBytes: 0, freeBytes: 0 },
  virtualBytes: 0,
  threadsCount: 0,
  volume: { directory: "data", mount: "data", type: "unknown", device: undefined },
  group: {
    cpuPath: "/",
    memoryPath: "/",
    usageNanos: 0,
    periodMicros: 0,
    quotaMicros: -1,
    periodsCount: 0,
    throttledCount: 0,
    throttledNanos: 0,
    memoryLimit: "0",
    memoryUsage: "0",
  },
};

/** `directory` selects the volume for the disk statistics. */
export async function measureMachine(directory: string | undefined): Promise<MachineStats> {
  const [memory, status, volume, group] = await Promise.all([
    textOf("/proc/meminfo"),
    textOf("/proc/self/status"),
    directory === undefined ? unknownMachine.volume : volumeOf(directory),
    controlGroup(),
  ]);
  return {
    swap: {
      totalBytes: 1024 * numberIn(memory, "SwapTotal"),
      freeBytes: 1024 * numberIn(memory, "SwapFree"),
    },
    virtualBytes: 1024 * numberIn(status, "VmSize"),
    threadsCount: numberIn(status, "Threads"),
    volume,
    group,
  };
}

export async function distributionName(): Promise<string> {
  const release = await textOf("/etc/os-release");
  return /^PRETTY_NAME="?([^"\n]*)/m.exec(release)?.[1] ?? "Linux";
}

/** CPU time of each thread of this process, by thread ID. */
export async function threadTimes(): Promise<ReadonlyMap<string, ThreadTime>> {
  const times = new Map<string, ThreadTime>();
  for (const id of await readdir("/proc/self/task").catch(() => [])) {
    const line = await textOf(`/proc/self/task/${id}/stat`);
    const [, name = "", rest = ""] = /\((.*)\) (.*)/s.exec(line) ?? [];
    // User and system CPU time are fields 14 and 15 of the line, in units of 10 ms.
    const [user = "0", system = "0"] = rest.split(" ").slice(11);
    times.set(id, { name, cpuMs: 10 * (Number(user) + Number(system)) });
  }
  return times;
}

export interface ThreadTime {
  readonly name: string;
  readonly cpuMs: number;
}

async function textOf(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => "");
}

function numberIn(text: string, name: string): number {
  return Number(new RegExp(`^${name}:?\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
}

/** Finds the mount and the block device of `directory` by its major and minor device number. */
async function volumeOf(directory: string): Promise<Volume> {
  const { volume: unknown } = unknownMachine;
  const found = await stat(directory).catch(() => undefined);
  if (found === undefined) return unknown;
  const major = (found.dev >>> 8) & 0xfff;
  const minor = (found.dev & 0xff) | ((found.dev >>> 12) & 0xfff00);
  const mounts = (await textOf("/proc/self/mountinfo")).split("\n").map((line) => line.split(" "));
  const mount = mounts.find(([, , id]) => id === `${String(major)}:${String(minor)}`);
  if (mount === undefined) return { ...unknown, directory };
  const [type = unknown.type, source = ""] = mount.slice(mount.indexOf("-") + 1);
  const devices = (await textOf("/proc/diskstats"))
    .split("\n")
    .map((line) => line.trim().split(/\s+/));
  const device = devices.find(([a, b]) => a === String(major) && b === String(minor));
  const point = mount[4] ?? "";
  return { directory, mount: `${point} (${source})`, type, device: device && deviceOf(device) };
}

const sectorsPerKilobyte = 2;

/** Returns the counters since the machine started, with OpenSearch's names. */
function deviceOf([, , name = "", ...fields]: readonly string[]): Volume["device"] {
  const [readsCount = 0, , readSectors = 0, readMs = 0, writesCount = 0, ...rest] =
    fields.map(Number);
  const [, writtenSectors = 0, writeMs = 0, , busyMs = 0, queuedMs = 0] = rest;
  const counters = {
    operations: readsCount + writesCount,
    read_operations: readsCount,
    write_operations: writesCount,
    read_kilobytes: readSectors / sectorsPerKilobyte,
    write_kilobytes: writtenSectors / sectorsPerKilobyte,
    read_time: readMs,
    write_time: writeMs,
    // Sum of the durations of all operations.
    queue_size: queuedMs,
    io_time_in_millis: busyMs,
  };
  return { name, counters };
}

const groupsDirectory = "/sys/fs/cgroup";

async function controlGroup(): Promise<ControlGroup> {
  const lines = (await textOf("/proc/self/cgroup")).split("\n").map((line) => line.split(":"));
  const pathOf = (controller: string): string | undefined =>
    lines.find(([, controllers]) => controllers?.split(",").includes(controller))?.[2];
  const read = async (controller: string, file: string): Promise<string> => {
    const start = `${groupsDirectory}/${controller}`;
    // In a container, the files of the cgroup are directly in `start`, not below the cgroup's path.
    const text = await textOf(`${start}${pathOf(controller) ?? ""}/${file}`);
    return (text === "" ? await textOf(`${start}/${file}`) : text).trim();
  };
  const v1CpuPath = pathOf("cpu");
  return v1CpuPath === undefined
    ? cgroupV2(read, pathOf("") ?? "/")
    : cgroupV1(read, v1CpuPath, pathOf("memory") ?? "/");
}

type ReadGroup = (controller: string, file: string) => Promise<string>;

async function cgroupV1(
  read: ReadGroup,
  cpuPath: string,
  memoryPath: string,
): Promise<ControlGroup> {
  const times = await read("cpu", "cpu.stat");
  return {
    cpuPath,
    memoryPath,
    usageNanos: Number(await read("cpuacct", "cpuacct.usage")),
    periodMicros: Number(await read("cpu", "cpu.cfs_period_us")),
    quotaMicros: Number((await read("cpu", "cpu.cfs_quota_us")) || -1),
    periodsCount: numberIn(times, "nr_periods"),
    throttledCount: numberIn(times, "nr_throttled"),
    throttledNanos: numberIn(times, "throttled_time"),
    memoryLimit: (await read("memory", "memory.limit_in_bytes")) || "0",
    memoryUsage: (await read("memory", "memory.usage_in_bytes")) || "0",
  };
}

async function cgroupV2(read: ReadGroup, path: string): Promise<ControlGroup> {
  const times = await read("", "cpu.stat");
  const [quota = "max", period = "0"] = (await read("", "cpu.max")).split(" ");
  return {
    cpuPath: path,
    memoryPath: path,
    usageNanos: 1000 * numberIn(times, "usage_usec"),
    periodMicros: Number(period),
    quotaMicros: /^\d+$/.test(quota) ? Number(quota) : -1,
    periodsCount: numberIn(times, "nr_periods"),
    throttledCount: numberIn(times, "nr_throttled"),
    throttledNanos: 1000 * numberIn(times, "throttled_usec"),
    memoryLimit: (await read("", "memory.max")) || "0",
    memoryUsage: (await read("", "memory.current")) || "0",
  };
}
