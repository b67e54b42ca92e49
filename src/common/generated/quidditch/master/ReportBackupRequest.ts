// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ReportBackupRequest {
  'version'?: (number | string | Long);
}

export interface ReportBackupRequest__Output {
  'version': (number);
}
