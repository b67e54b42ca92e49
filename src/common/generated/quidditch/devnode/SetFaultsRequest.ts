// Original file: proto/devnode.proto

import type { Long } from '@grpc/proto-loader';

export interface SetFaultsRequest {
  'delay_ms'?: (number);
  'fail_create'?: (boolean);
  'hang'?: (boolean);
  'refuse'?: (boolean);
  'fail_creates'?: (number);
  'fail_text'?: (string);
  'fail_recovery_percent'?: (number | string);
  'denied_shards'?: (string)[];
  'crash_at'?: (string);
  'cpu_percent'?: (number | string);
  'search_per_sec'?: (number | string);
  'indexing_per_sec'?: (number | string);
  'ballast_bytes'?: (number | string | Long);
  'recovery_ms'?: (number);
  'recovery_bytes_per_sec'?: (number | string | Long);
  'index_bytes'?: ({[key: string]: number | string | Long});
  '_fail_recovery_percent'?: "fail_recovery_percent";
  '_cpu_percent'?: "cpu_percent";
  '_search_per_sec'?: "search_per_sec";
  '_indexing_per_sec'?: "indexing_per_sec";
  '_ballast_bytes'?: "ballast_bytes";
  '_recovery_ms'?: "recovery_ms";
  '_recovery_bytes_per_sec'?: "recovery_bytes_per_sec";
}

export interface SetFaultsRequest__Output {
  'delay_ms': (number);
  'fail_create': (boolean);
  'hang': (boolean);
  'refuse': (boolean);
  'fail_creates': (number);
  'fail_text': (string);
  'fail_recovery_percent'?: (number);
  'denied_shards': (string)[];
  'crash_at': (string);
  'cpu_percent'?: (number);
  'search_per_sec'?: (number);
  'indexing_per_sec'?: (number);
  'ballast_bytes'?: (number);
  'recovery_ms'?: (number);
  'recovery_bytes_per_sec'?: (number);
  'index_bytes': ({[key: string]: number});
  '_fail_recovery_percent'?: "fail_recovery_percent";
  '_cpu_percent'?: "cpu_percent";
  '_search_per_sec'?: "search_per_sec";
  '_indexing_per_sec'?: "indexing_per_sec";
  '_ballast_bytes'?: "ballast_bytes";
  '_recovery_ms'?: "recovery_ms";
  '_recovery_bytes_per_sec'?: "recovery_bytes_per_sec";
}
