/**
 * Builds the sections of `/_nodes/stats`. The responding master measures its own process and
 * machine. Data nodes report their CPU and disk. Everything else is "idle": 0 or empty, as in an
 * OpenSearch node that was never used.
 */
import { constantMembers, joinedMembers, zeros } from "./joined-properties.js";
import type { ConnectionCounts } from "../../../../common/rest/connections.js";
import { sizeText } from "../../../../common/rest/units.js";
import type { Member, TextRun } from "../../../../common/rest/lazy-json.js";
import { unknownMachine, type MachineStats } from "./machine-stats.js";
import { unknownProcess, type ProcessStats } from "./process-stats.js";
import { hasWaitTime, threadPools } from "./thread-pools.js";

export interface NodeMeasures {
  readonly process: ProcessStats;
  readonly machine: MachineStats;
  readonly connections: ConnectionCounts;
}

export const unknownNode: NodeMeasures = {
  process: unknownProcess,
  machine: unknownMachine,
  connections: { openCount: 0, openedCount: 0 },
};

type Section = (measures: NodeMeasures, timestamp: number) => object;

const measuredSections: Readonly<Record<string, Section>> = {
  os: ({ process, machine }, timestamp) => {
    const [load1, load5, load15] = process.loads;
    const { totalBytes, freeBytes, usedPercent } = process.memory;
    const { swap } = machine;
    return {
      timestamp,
      cpu: {
        percent: process.cpuPercent,
        load_average: { "1m": load1, "5m": load5, "15m": load15 },
      },
      mem: {
        total_in_bytes: totalBytes,
        free_in_bytes: freeBytes,
        used_in_bytes: totalBytes - freeBytes,
        actual_free_in_bytes: freeBytes,
        actual_used_in_bytes: totalBytes - freeBytes,
        free_percent: totalBytes === 0 ? 0 : 100 - usedPercent,
        used_percent: usedPercent,
      },
      swap: {
        total_in_bytes: swap.totalBytes,
        free_in_bytes: swap.freeBytes,
        used_in_bytes: swap.totalBytes - swap.freeBytes,
      },
      cgroup: groupBody(machine.group),
    };
  },
  process: ({ process, machine }, timestamp) => ({
    timestamp,
    open_file_descriptors: process.files.openCount,
    max_file_descriptors: process.files.maxCount,
    cpu: { percent: process.cpuPercent, total_in_millis: process.cpuMs },
    mem: {
      total_virtual_in_bytes: machine.virtualBytes,
      resident_in_bytes: process.memory.residentBytes,
    },
  }),
  jvm: ({ process, machine }, timestamp) => runtimeBody(process, machine.threadsCount, timestamp),
  fs: ({ process, machine }, timestamp) => {
    const { totalBytes = 0, freeBytes = 0 } = process.disk ?? {};
    const { directory: path, mount, type, device } = machine.volume;
    const sizes = {
      total_in_bytes: totalBytes,
      free_in_bytes: freeBytes,
      available_in_bytes: freeBytes,
      cache_reserved_in_bytes: 0,
    };
    const devices = device && [{ device_name: device.name, ...device.counters }];
    return {
      timestamp,
      total: sizes,
      data: totalBytes === 0 ? [] : [{ path, mount, type, ...sizes }],
      io_stats: device === undefined ? {} : { devices, total: device.counters },
    };
  },
  http: ({ connections }) => ({
    current_open: connections.openCount,
    total_opened: connections.openedCount,
  }),
  breaker: ({ process: { heap } }) => ({
    request: breakerBody(0, 0),
    fielddata: breakerBody(0, 0),
    in_flight_requests: breakerBody(0, 0),
    parent: breakerBody(heap.maxBytes, heap.usedBytes),
  }),
};

function groupBody(group: MachineStats["group"]): object {
  return {
    cpuacct: { control_group: group.cpuPath, usage_nanos: group.usageNanos },
    cpu: {
      control_group: group.cpuPath,
      cfs_period_micros: group.periodMicros,
      cfs_quota_micros: group.quotaMicros,
      stat: {
        number_of_elapsed_periods: group.periodsCount,
        number_of_times_throttled: group.throttledCount,
        time_throttled_nanos: group.throttledNanos,
      },
    },
    memory: {
      control_group: group.memoryPath,
      limit_in_bytes: group.memoryLimit,
      usage_in_bytes: group.memoryUsage,
    },
  };
}

/** Describes the heap of V8 with the names of a Java virtual machine. */
function runtimeBody(
  { heap, collections, uptimeMs }: ProcessStats,
  threadsCount: number,
  timestamp: number,
): object {
  const { young, old } = collections;
  return {
    timestamp,
    uptime_in_millis: uptimeMs,
    mem: {
      heap_used_in_bytes: heap.usedBytes,
      heap_used_percent: heap.usedPercent,
      heap_committed_in_bytes: heap.committedBytes,
      heap_max_in_bytes: heap.maxBytes,
      non_heap_used_in_bytes: heap.externalBytes,
      non_heap_committed_in_bytes: heap.externalBytes,
      pools: {
        young: poolBody(0, 0),
        old: poolBody(heap.usedBytes, heap.maxBytes),
        survivor: poolBody(0, 0),
      },
    },
    threads: { count: threadsCount, peak_count: threadsCount },
    gc: {
      collectors: {
        young: { collection_count: young.count, collection_time_in_millis: young.ms },
        old: { collection_count: old.count, collection_time_in_millis: old.ms },
        v8: {
          collection_count: young.count + old.count,
          collection_time_in_millis: young.ms + old.ms,
        },
      },
    },
    buffer_pools: {
      mapped: noBuffers,
      direct: {
        count: 0,
        used_in_bytes: heap.externalBytes,
        total_capacity_in_bytes: heap.externalBytes,
      },
      "mapped - 'non-volatile memory'": noBuffers,
    },
    classes: zeros("current_loaded_count total_loaded_count total_unloaded_count"),
  };
}

const noBuffers = zeros("count used_in_bytes total_capacity_in_bytes");

function poolBody(usedBytes: number, maxBytes: number): object {
  return {
    used_in_bytes: usedBytes,
    max_in_bytes: maxBytes,
    peak_used_in_bytes: usedBytes,
    peak_max_in_bytes: maxBytes,
    last_gc_stats: { used_in_bytes: 0, max_in_bytes: 0, usage_percent: -1 },
  };
}

function breakerBody(limitBytes: number, estimatedBytes: number): object {
  return {
    limit_size_in_bytes: limitBytes,
    limit_size: sizeText(limitBytes),
    estimated_size_in_bytes: estimatedBytes,
    estimated_size: sizeText(estimatedBytes),
    overhead: 1,
    tripped: 0,
  };
}

const scriptContexts = `aggregation_selector aggs aggs_combine aggs_init aggs_map aggs_reduce analysis
  bucket_aggregation derived_field field filter ingest interval moving-function number_sort
  processor_conditional score script_heuristic search similarity similarity_weight string_sort
  template terms_set update`;

const compilations = zeros("compilations cache_evictions compilation_limit_triggered");
const idlePipeline = zeros("count time_in_millis current failed");
const pressure = `combined_coordinating_and_primary_in_bytes coordinating_in_bytes primary_in_bytes
  replica_in_bytes all_in_bytes`;
const idleBackpressure = {
  resource_tracker_stats: {
    heap_usage_tracker: zeros(
      "cancellation_count current_max_bytes current_avg_bytes rolling_avg_bytes",
    ),
    cpu_usage_tracker: zeros("cancellation_count current_max_millis current_avg_millis"),
    elapsed_time_tracker: zeros("cancellation_count current_max_millis current_avg_millis"),
  },
  cancellation_stats: zeros("cancellation_count cancellation_limit_reached_count"),
};
const admission = { transport: { rejection_count: {} } };

const idleSections: Readonly<Record<string, object>> = {
  thread_pool: Object.fromEntries(
    Object.entries(threadPools).map(([name, pool]) => [
      name,
      {
        ...zeros("threads queue active rejected largest completed"),
        ...(hasWaitTime(pool) ? { total_wait_time_in_nanos: 0 } : {}),
      },
    ]),
  ),
  transport: zeros(
    "server_open total_outbound_connections rx_count rx_size_in_bytes tx_count tx_size_in_bytes",
  ),
  script: compilations,
  discovery: {
    cluster_state_queue: zeros("total pending committed"),
    published_cluster_states: zeros("full_states incompatible_diffs compatible_diffs"),
    cluster_state_stats: { overall: zeros("update_count total_time_in_millis failed_count") },
  },
  ingest: { total: idlePipeline, pipelines: {} },
  adaptive_selection: {},
  script_cache: {
    sum: compilations,
    contexts: scriptContexts.split(/\s+/).map((context) => ({ context, ...compilations })),
  },
  indexing_pressure: {
    memory: {
      current: zeros(pressure),
      total: zeros(`${pressure} coordinating_rejections primary_rejections replica_rejections`),
      limit_in_bytes: 0,
    },
  },
  shard_indexing_pressure: {
    stats: {},
    total_rejections_breakup_shadow_mode: zeros(
      "node_limits no_successful_request_limits throughput_degradation_limits",
    ),
    enabled: false,
    enforced: false,
  },
  search_backpressure: {
    search_task: idleBackpressure,
    search_shard_task: idleBackpressure,
    mode: "monitor_only",
  },
  cluster_manager_throttling: {
    stats: { total_throttled_tasks: 0, throttled_tasks_per_task_type: {} },
  },
  weighted_routing: { stats: { fail_open_count: 0 } },
  task_cancellation: {
    search_shard_task: zeros("current_count_post_cancel total_count_post_cancel"),
  },
  search_pipeline: { total_request: idlePipeline, total_response: idlePipeline, pipelines: {} },
  resource_usage_stats: {},
  segment_replication_backpressure: { total_rejected_requests: 0 },
  repositories: [],
  admission_control: { global_io_usage: admission, global_cpu_usage: admission },
  caches: {
    request_cache: {
      ...zeros("size_in_bytes evictions hit_count miss_count item_count"),
      store_name: "noop_store",
    },
  },
  remote_store: { last_successful_fetch_of_pinned_timestamps: -1 },
};

/** Clients can request `file_cache`, but it has no section, because no node has such a cache. */
export const nodeMetrics: readonly string[] = [
  "indices",
  ...Object.keys(measuredSections),
  ...Object.keys(idleSections),
  "file_cache",
];

const dataNodeMetrics: readonly string[] = ["os", "process", "fs"];

/**
 * Builds the selected sections for this master (`ofSelf`), which measures all `measuredSections`,
 * or for another node (`ofOther`), where only `dataNodeMetrics` vary.
 */
export function nodeStatistics(
  metrics: readonly string[],
  timestamp: number,
): Readonly<Record<"ofSelf" | "ofOther", (measures: NodeMeasures) => readonly TextRun[]>> {
  const bodies = (sections: readonly [string, Section][], measures: NodeMeasures): Member[] =>
    sections.map(([metric, section]) => [
      metric === "breaker" ? "breakers" : metric,
      section(measures, timestamp),
    ]);
  const measured = Object.entries(measuredSections).filter(([metric]) => metrics.includes(metric));
  const reported = measured.filter(([metric]) => dataNodeMetrics.includes(metric));
  const unreported = measured.filter(([metric]) => !dataNodeMetrics.includes(metric));
  const idle = Object.entries(idleSections).filter(([metric]) => metrics.includes(metric));
  const restOfSelf = constantMembers(idle);
  const restOfOther = constantMembers([...bodies(unreported, unknownNode), ...idle]);
  return {
    ofSelf: (measures) => [...joinedMembers(bodies(measured, measures)), ...restOfSelf],
    ofOther: (measures) => [...joinedMembers(bodies(reported, measures)), ...restOfOther],
  };
}
