// Original file: proto/data.proto

import type { StoredIndex as _quidditch_data_StoredIndex, StoredIndex__Output as _quidditch_data_StoredIndex__Output } from '../../quidditch/data/StoredIndex.js';
import type { CopyPeers as _quidditch_data_CopyPeers, CopyPeers__Output as _quidditch_data_CopyPeers__Output } from '../../quidditch/data/CopyPeers.js';

export interface DescribeIndexResponse {
  'stored_index'?: (_quidditch_data_StoredIndex | null);
  'copies'?: (_quidditch_data_CopyPeers)[];
}

export interface DescribeIndexResponse__Output {
  'stored_index': (_quidditch_data_StoredIndex__Output | null);
  'copies': (_quidditch_data_CopyPeers__Output)[];
}
