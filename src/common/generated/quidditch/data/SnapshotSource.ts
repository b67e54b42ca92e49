// Original file: proto/data.proto

import type { Repository as _quidditch_data_Repository, Repository__Output as _quidditch_data_Repository__Output } from '../../quidditch/data/Repository.js';
import type { Long } from '@grpc/proto-loader';

export interface SnapshotSource {
  'repository'?: (_quidditch_data_Repository | null);
  'manifest_folder'?: (string);
  'index_uuid'?: (string);
  'until_ms'?: (number | string | Long);
  'is_latest'?: (boolean);
  '_until_ms'?: "until_ms";
}

export interface SnapshotSource__Output {
  'repository': (_quidditch_data_Repository__Output | null);
  'manifest_folder': (string);
  'index_uuid': (string);
  'until_ms'?: (number);
  'is_latest': (boolean);
  '_until_ms'?: "until_ms";
}
