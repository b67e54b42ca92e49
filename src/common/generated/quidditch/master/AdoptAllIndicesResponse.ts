// Original file: proto/allocation.proto

import type { FoundIndex as _quidditch_master_FoundIndex, FoundIndex__Output as _quidditch_master_FoundIndex__Output } from '../../quidditch/master/FoundIndex.js';
import type { Long } from '@grpc/proto-loader';

export interface AdoptAllIndicesResponse {
  'adopted_cluster_uuid'?: (string);
  'node_ids'?: (string)[];
  'indices'?: (_quidditch_master_FoundIndex)[];
  'warnings'?: (string)[];
  'next_page_token'?: (string);
  'cluster_version'?: (number | string | Long);
}

export interface AdoptAllIndicesResponse__Output {
  'adopted_cluster_uuid': (string);
  'node_ids': (string)[];
  'indices': (_quidditch_master_FoundIndex__Output)[];
  'warnings': (string)[];
  'next_page_token': (string);
  'cluster_version': (number);
}
