// Original file: proto/allocation.proto

import type { DeletedIndex as _quidditch_master_DeletedIndex, DeletedIndex__Output as _quidditch_master_DeletedIndex__Output } from '../../quidditch/master/DeletedIndex.js';
import type { Long } from '@grpc/proto-loader';

export interface UndeleteIndexResponse {
  'index'?: (_quidditch_master_DeletedIndex | null);
  'cluster_version'?: (number | string | Long);
  'warnings'?: (string)[];
}

export interface UndeleteIndexResponse__Output {
  'index': (_quidditch_master_DeletedIndex__Output | null);
  'cluster_version': (number);
  'warnings': (string)[];
}
