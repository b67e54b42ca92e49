// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface ShardSnapshot {
  'chain'?: (string);
  'position'?: (number | string | Long);
  'sequence'?: (number | string | Long);
  'log_bytes'?: (number | string | Long);
  'run_id'?: (string);
  'docs_count'?: (number | string | Long);
  'time_ms'?: (number | string | Long);
  'total_bytes'?: (number | string | Long);
  'total_objects_count'?: (number | string | Long);
  'has_whole_log'?: (boolean);
  '_has_whole_log'?: "has_whole_log";
}

export interface ShardSnapshot__Output {
  'chain': (string);
  'position': (number);
  'sequence': (number);
  'log_bytes': (number);
  'run_id': (string);
  'docs_count': (number);
  'time_ms': (number);
  'total_bytes': (number);
  'total_objects_count': (number);
  'has_whole_log'?: (boolean);
  '_has_whole_log'?: "has_whole_log";
}
