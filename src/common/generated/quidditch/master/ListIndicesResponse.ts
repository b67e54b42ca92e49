// Original file: proto/allocation.proto

import type { IndexSummary as _quidditch_master_IndexSummary, IndexSummary__Output as _quidditch_master_IndexSummary__Output } from '../../quidditch/master/IndexSummary.js';
import type { Long } from '@grpc/proto-loader';

export interface ListIndicesResponse {
  'indices'?: (_quidditch_master_IndexSummary)[];
  'next_page_token'?: (string);
  'cluster_version'?: (number | string | Long);
}

export interface ListIndicesResponse__Output {
  'indices': (_quidditch_master_IndexSummary__Output)[];
  'next_page_token': (string);
  'cluster_version': (number);
}
