// Original file: proto/allocation.proto

import type { DeletedIndex as _quidditch_master_DeletedIndex, DeletedIndex__Output as _quidditch_master_DeletedIndex__Output } from '../../quidditch/master/DeletedIndex.js';
import type { Long } from '@grpc/proto-loader';

export interface PurgeIndexResponse {
  'index'?: (_quidditch_master_DeletedIndex | null);
  'cluster_version'?: (number | string | Long);
}

export interface PurgeIndexResponse__Output {
  'index': (_quidditch_master_DeletedIndex__Output | null);
  'cluster_version': (number);
}
