// Original file: proto/replication.proto

import type { LogPoint as _quidditch_replication_LogPoint, LogPoint__Output as _quidditch_replication_LogPoint__Output } from '../../quidditch/replication/LogPoint.js';
import type { Long } from '@grpc/proto-loader';

export interface ChainHead {
  'start'?: (_quidditch_replication_LogPoint | null);
  'run_id'?: (string);
  'time_ms'?: (number | string | Long);
  'parts_count'?: (number | string | Long);
  'documents_count'?: (number | string | Long);
  'stored_bytes'?: (number | string | Long);
  'document_bytes'?: (number | string | Long);
}

export interface ChainHead__Output {
  'start': (_quidditch_replication_LogPoint__Output | null);
  'run_id': (string);
  'time_ms': (number);
  'parts_count': (number);
  'documents_count': (number);
  'stored_bytes': (number);
  'document_bytes': (number);
}
