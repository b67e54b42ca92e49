// Original file: proto/lifecycle.proto

import type { IndexLifecycleInfo as _quidditch_master_IndexLifecycleInfo, IndexLifecycleInfo__Output as _quidditch_master_IndexLifecycleInfo__Output } from '../../quidditch/master/IndexLifecycleInfo.js';
import type { Long } from '@grpc/proto-loader';

export interface ExplainLifecycleResponse {
  'indices'?: (_quidditch_master_IndexLifecycleInfo)[];
  'total'?: (number);
  'total_managed'?: (number);
  'now_ms'?: (number | string | Long);
  'warnings'?: (string)[];
  'new_index'?: (_quidditch_master_IndexLifecycleInfo | null);
  'next_page_token'?: (string);
}

export interface ExplainLifecycleResponse__Output {
  'indices': (_quidditch_master_IndexLifecycleInfo__Output)[];
  'total': (number);
  'total_managed': (number);
  'now_ms': (number);
  'warnings': (string)[];
  'new_index': (_quidditch_master_IndexLifecycleInfo__Output | null);
  'next_page_token': (string);
}
