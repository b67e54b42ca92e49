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
  'id'?: (string);
  'upload_interval_ms'?: (number | string | Long);
  'server_side_encryption'?: (string);
  'kms_key_id'?: (string);
  '_id'?: "id";
  '_upload_interval_ms'?: "upload_interval_ms";
  '_server_side_encryption'?: "server_side_encryption";
  '_kms_key_id'?: "kms_key_id";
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
  'id'?: (string);
  'upload_interval_ms'?: (number);
  'server_side_encryption'?: (string);
  'kms_key_id'?: (string);
  '_id'?: "id";
  '_upload_interval_ms'?: "upload_interval_ms";
  '_server_side_encryption'?: "server_side_encryption";
  '_kms_key_id'?: "kms_key_id";
}
