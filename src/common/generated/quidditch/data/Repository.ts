// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface Repository {
  'name'?: (string);
  'type'?: (string);
  'path'?: (string);
  'client'?: (string);
  'bucket'?: (string);
  'base_path'?: (string);
  'storage_class'?: (string);
  'is_readonly'?: (boolean);
  'snapshot_bytes_per_sec'?: (number | string | Long);
  'restore_bytes_per_sec'?: (number | string | Long);
}

export interface Repository__Output {
  'name': (string);
  'type': (string);
  'path': (string);
  'client': (string);
  'bucket': (string);
  'base_path': (string);
  'storage_class': (string);
  'is_readonly': (boolean);
  'snapshot_bytes_per_sec': (number);
  'restore_bytes_per_sec': (number);
}
