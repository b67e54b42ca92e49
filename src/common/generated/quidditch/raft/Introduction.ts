// Original file: proto/raft.proto

import type { Lineage as _quidditch_raft_Lineage, Lineage__Output as _quidditch_raft_Lineage__Output } from '../../quidditch/raft/Lineage.js';
import type { Long } from '@grpc/proto-loader';

export interface Introduction {
  'cluster_uuid'?: (string);
  'member_id'?: (number | string | Long);
  'node_id'?: (string);
  'address'?: (string);
  'lineage'?: (_quidditch_raft_Lineage | null);
}

export interface Introduction__Output {
  'cluster_uuid': (string);
  'member_id': (number);
  'node_id': (string);
  'address': (string);
  'lineage': (_quidditch_raft_Lineage__Output | null);
}
