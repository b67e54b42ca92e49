// Original file: proto/data.proto

import type { Repository as _quidditch_data_Repository, Repository__Output as _quidditch_data_Repository__Output } from '../../quidditch/data/Repository.js';
import type { Long } from '@grpc/proto-loader';

export interface ArchiveCheckOrder {
  'id'?: (string);
  'repository'?: (_quidditch_data_Repository | null);
  'manifest_folder'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'primary_term'?: (number | string | Long);
  'state_version'?: (number | string | Long);
}

export interface ArchiveCheckOrder__Output {
  'id': (string);
  'repository': (_quidditch_data_Repository__Output | null);
  'manifest_folder': (string);
  'index_uuid': (string);
  'shard_id': (number);
  'primary_term': (number);
  'state_version': (number);
}
