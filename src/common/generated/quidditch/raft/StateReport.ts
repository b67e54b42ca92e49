// Original file: proto/raft.proto

import type { DurablePosition as _quidditch_raft_DurablePosition, DurablePosition__Output as _quidditch_raft_DurablePosition__Output } from '../../quidditch/raft/DurablePosition.js';
import type { Long } from '@grpc/proto-loader';

export interface StateReport {
  'term'?: (number | string | Long);
  'last_log_index'?: (number | string | Long);
  'commit_log_index'?: (number | string | Long);
  'applied_log_index'?: (number | string | Long);
  'state_hash'?: (string);
  'disk_low'?: (boolean);
  'boot_count'?: (number | string | Long);
  'hash_log_index'?: (number | string | Long);
  'disk_critical'?: (boolean);
  'durable'?: (_quidditch_raft_DurablePosition | null);
}

export interface StateReport__Output {
  'term': (number);
  'last_log_index': (number);
  'commit_log_index': (number);
  'applied_log_index': (number);
  'state_hash': (string);
  'disk_low': (boolean);
  'boot_count': (number);
  'hash_log_index': (number);
  'disk_critical': (boolean);
  'durable': (_quidditch_raft_DurablePosition__Output | null);
}
