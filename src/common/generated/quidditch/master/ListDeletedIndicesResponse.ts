// Original file: proto/allocation.proto

import type { DeletedIndex as _quidditch_master_DeletedIndex, DeletedIndex__Output as _quidditch_master_DeletedIndex__Output } from '../../quidditch/master/DeletedIndex.js';
import type { Long } from '@grpc/proto-loader';

export interface ListDeletedIndicesResponse {
  'indices'?: (_quidditch_master_DeletedIndex)[];
  'cluster_version'?: (number | string | Long);
}

export interface ListDeletedIndicesResponse__Output {
  'indices': (_quidditch_master_DeletedIndex__Output)[];
  'cluster_version': (number);
}
