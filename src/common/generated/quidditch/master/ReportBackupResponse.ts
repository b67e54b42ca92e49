// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ReportBackupResponse {
  'cluster_version'?: (number | string | Long);
}

export interface ReportBackupResponse__Output {
  'cluster_version': (number);
}
