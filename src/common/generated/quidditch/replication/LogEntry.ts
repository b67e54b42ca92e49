// Original file: proto/replication.proto

import type { LogPoint as _quidditch_replication_LogPoint, LogPoint__Output as _quidditch_replication_LogPoint__Output } from '../../quidditch/replication/LogPoint.js';
import type { Outcome as _quidditch_replication_Outcome, Outcome__Output as _quidditch_replication_Outcome__Output } from '../../quidditch/replication/Outcome.js';
import type { Document as _quidditch_replication_Document, Document__Output as _quidditch_replication_Document__Output } from '../../quidditch/replication/Document.js';
import type { Long } from '@grpc/proto-loader';

export interface LogEntry {
  'start'?: (_quidditch_replication_LogPoint | null);
  'run_id'?: (string);
  'term'?: (number | string | Long);
  'request_id'?: (string);
  'time_ms'?: (number | string | Long);
  'outcomes'?: (_quidditch_replication_Outcome)[];
  'documents'?: (_quidditch_replication_Document)[];
}

export interface LogEntry__Output {
  'start': (_quidditch_replication_LogPoint__Output | null);
  'run_id': (string);
  'term': (number);
  'request_id': (string);
  'time_ms': (number);
  'outcomes': (_quidditch_replication_Outcome__Output)[];
  'documents': (_quidditch_replication_Document__Output)[];
}
