// Original file: proto/master.proto

import type { Long } from '@grpc/proto-loader';

export interface RegisterNodeResponse {
  'acknowledged'?: (boolean);
  'cluster_version'?: (number | string | Long);
  'cluster_uuid'?: (string);
  'epoch'?: (number | string | Long);
  'warnings'?: (string)[];
  'accepts_plain_text'?: (boolean);
  '_cluster_uuid'?: "cluster_uuid";
  '_epoch'?: "epoch";
  '_accepts_plain_text'?: "accepts_plain_text";
}

export interface RegisterNodeResponse__Output {
  'acknowledged': (boolean);
  'cluster_version': (number);
  'cluster_uuid'?: (string);
  'epoch'?: (number);
  'warnings': (string)[];
  'accepts_plain_text'?: (boolean);
  '_cluster_uuid'?: "cluster_uuid";
  '_epoch'?: "epoch";
  '_accepts_plain_text'?: "accepts_plain_text";
}
