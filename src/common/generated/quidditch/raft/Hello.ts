// Original file: proto/raft.proto

import type { Lineage as _quidditch_raft_Lineage, Lineage__Output as _quidditch_raft_Lineage__Output } from '../../quidditch/raft/Lineage.js';
import type { DurablePosition as _quidditch_raft_DurablePosition, DurablePosition__Output as _quidditch_raft_DurablePosition__Output } from '../../quidditch/raft/DurablePosition.js';
import type { Long } from '@grpc/proto-loader';

export interface Hello {
  'cluster_uuid'?: (string);
  'from'?: (number | string | Long);
  'to'?: (number | string | Long);
  'node_id'?: (string);
  'grpc_address'?: (string);
  'peer_address'?: (string);
  'boot_count'?: (number | string | Long);
  'boot_nonces'?: (number | string | Long)[];
  'plain_version'?: (number);
  'feature_version'?: (number);
  'release'?: (string);
  'zone'?: (string);
  'lineage'?: (_quidditch_raft_Lineage | null);
  'start_position'?: (_quidditch_raft_DurablePosition | null);
  '_feature_version'?: "feature_version";
}

export interface Hello__Output {
  'cluster_uuid': (string);
  'from': (number);
  'to': (number);
  'node_id': (string);
  'grpc_address': (string);
  'peer_address': (string);
  'boot_count': (number);
  'boot_nonces': (number)[];
  'plain_version': (number);
  'feature_version'?: (number);
  'release': (string);
  'zone': (string);
  'lineage': (_quidditch_raft_Lineage__Output | null);
  'start_position': (_quidditch_raft_DurablePosition__Output | null);
  '_feature_version'?: "feature_version";
}
