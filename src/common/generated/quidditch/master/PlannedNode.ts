// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface PlannedNode {
  'node_id'?: (string);
  'copies'?: (number | string | Long);
  'primaries'?: (number | string | Long);
  'bytes_at_end'?: (number | string | Long);
  'bytes_peak'?: (number | string | Long);
  'disk_total_bytes'?: (number | string | Long);
}

export interface PlannedNode__Output {
  'node_id': (string);
  'copies': (number);
  'primaries': (number);
  'bytes_at_end': (number);
  'bytes_peak': (number);
  'disk_total_bytes': (number);
}
