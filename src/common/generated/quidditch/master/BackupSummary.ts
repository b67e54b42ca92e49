// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface BackupSummary {
  'cluster_uuid'?: (string);
  'cluster_name'?: (string);
  'version'?: (number | string | Long);
  'taken_at_ms'?: (number | string | Long);
  'items_count'?: (number | string | Long);
}

export interface BackupSummary__Output {
  'cluster_uuid': (string);
  'cluster_name': (string);
  'version': (number);
  'taken_at_ms': (number);
  'items_count': (number);
}
