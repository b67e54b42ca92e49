// Original file: proto/snapshots.proto

import type { SnapshotContent as _quidditch_master_SnapshotContent, SnapshotContent__Output as _quidditch_master_SnapshotContent__Output } from '../../quidditch/master/SnapshotContent.js';
import type { CronSchedule as _quidditch_master_CronSchedule, CronSchedule__Output as _quidditch_master_CronSchedule__Output } from '../../quidditch/master/CronSchedule.js';
import type { SnapshotRetention as _quidditch_master_SnapshotRetention, SnapshotRetention__Output as _quidditch_master_SnapshotRetention__Output } from '../../quidditch/master/SnapshotRetention.js';

export interface SnapshotPolicySpec {
  'description'?: (string);
  'enabled'?: (boolean);
  'repository'?: (string);
  'content'?: (_quidditch_master_SnapshotContent | null);
  'date_format'?: (string);
  'timezone'?: (string);
  'creation'?: (_quidditch_master_CronSchedule | null);
  'creation_time_limit'?: (string);
  'deletion'?: (_quidditch_master_SnapshotRetention | null);
  'restore_test'?: (_quidditch_master_CronSchedule | null);
  'skip_restore_test'?: (boolean);
  '_enabled'?: "enabled";
}

export interface SnapshotPolicySpec__Output {
  'description': (string);
  'enabled'?: (boolean);
  'repository': (string);
  'content': (_quidditch_master_SnapshotContent__Output | null);
  'date_format': (string);
  'timezone': (string);
  'creation': (_quidditch_master_CronSchedule__Output | null);
  'creation_time_limit': (string);
  'deletion': (_quidditch_master_SnapshotRetention__Output | null);
  'restore_test': (_quidditch_master_CronSchedule__Output | null);
  'skip_restore_test': (boolean);
  '_enabled'?: "enabled";
}
