// Original file: proto/master.proto

import type { Long } from '@grpc/proto-loader';

export interface NodeHeartbeatResponse {
  'acknowledged'?: (boolean);
  'cluster_version'?: (number | string | Long);
  'cluster_uuid'?: (string);
  'accepts_plain_text'?: (boolean);
  'allowed_disk_format'?: (number);
  'allows_disk_format_3'?: (boolean);
  '_cluster_uuid'?: "cluster_uuid";
  '_accepts_plain_text'?: "accepts_plain_text";
  '_allowed_disk_format'?: "allowed_disk_format";
  '_allows_disk_format_3'?: "allows_disk_format_3";
}

export interface NodeHeartbeatResponse__Output {
  'acknowledged': (boolean);
  'cluster_version': (number);
  'cluster_uuid'?: (string);
  'accepts_plain_text'?: (boolean);
  'allowed_disk_format'?: (number);
  'allows_disk_format_3'?: (boolean);
  '_cluster_uuid'?: "cluster_uuid";
  '_accepts_plain_text'?: "accepts_plain_text";
  '_allowed_disk_format'?: "allowed_disk_format";
  '_allows_disk_format_3'?: "allows_disk_format_3";
}
