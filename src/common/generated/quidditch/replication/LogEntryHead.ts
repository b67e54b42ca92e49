// Original file: proto/replication.proto

import type { LogPoint as _quidditch_replication_LogPoint, LogPoint__Output as _quidditch_replication_LogPoint__Output } from '../../quidditch/replication/LogPoint.js';
import type { Long } from '@grpc/proto-loader';

export interface LogEntryHead {
  'start'?: (_quidditch_replication_LogPoint | null);
  'time_ms'?: (number | string | Long);
}

export interface LogEntryHead__Output {
  'start': (_quidditch_replication_LogPoint__Output | null);
  'time_ms': (number);
}
