// Original file: proto/master.proto

import type { Long } from '@grpc/proto-loader';

export interface UpdateIndexSettingsResponse {
  'acknowledged'?: (boolean);
  'version'?: (number | string | Long);
  'warnings'?: (string)[];
  '_version'?: "version";
}

export interface UpdateIndexSettingsResponse__Output {
  'acknowledged': (boolean);
  'version'?: (number);
  'warnings': (string)[];
  '_version'?: "version";
}
