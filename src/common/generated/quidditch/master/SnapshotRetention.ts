// Original file: proto/snapshots.proto

import type { CronSchedule as _quidditch_master_CronSchedule, CronSchedule__Output as _quidditch_master_CronSchedule__Output } from '../../quidditch/master/CronSchedule.js';

export interface SnapshotRetention {
  'schedule'?: (_quidditch_master_CronSchedule | null);
  'time_limit'?: (string);
  'max_age'?: (string);
  'max_count'?: (number);
  'min_count'?: (number);
  'snapshot_pattern'?: (string);
  '_max_count'?: "max_count";
  '_min_count'?: "min_count";
}

export interface SnapshotRetention__Output {
  'schedule': (_quidditch_master_CronSchedule__Output | null);
  'time_limit': (string);
  'max_age': (string);
  'max_count'?: (number);
  'min_count'?: (number);
  'snapshot_pattern': (string);
  '_max_count'?: "max_count";
  '_min_count'?: "min_count";
}
