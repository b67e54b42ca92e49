// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface RevertSettingsRequest {
  'version'?: (number | string | Long);
  'owner'?: (string);
}

export interface RevertSettingsRequest__Output {
  'version': (number);
  'owner': (string);
}
