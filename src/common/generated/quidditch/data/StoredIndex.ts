// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface StoredIndex {
  'version'?: (number | string | Long);
  'mapping_json'?: (string);
  'metadata_json'?: (string);
}

export interface StoredIndex__Output {
  'version': (number);
  'mapping_json': (string);
  'metadata_json': (string);
}
