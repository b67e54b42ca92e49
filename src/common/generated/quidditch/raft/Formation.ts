// Original file: proto/raft.proto

import type { MemberAddress as _quidditch_raft_MemberAddress, MemberAddress__Output as _quidditch_raft_MemberAddress__Output } from '../../quidditch/raft/MemberAddress.js';
import type { Incarnation as _quidditch_raft_Incarnation, Incarnation__Output as _quidditch_raft_Incarnation__Output } from '../../quidditch/raft/Incarnation.js';

export interface Formation {
  'cluster_uuid'?: (string);
  'members'?: (_quidditch_raft_MemberAddress)[];
  'feature_version'?: (number);
  'incarnation'?: (_quidditch_raft_Incarnation | null);
  '_feature_version'?: "feature_version";
}

export interface Formation__Output {
  'cluster_uuid': (string);
  'members': (_quidditch_raft_MemberAddress__Output)[];
  'feature_version'?: (number);
  'incarnation': (_quidditch_raft_Incarnation__Output | null);
  '_feature_version'?: "feature_version";
}
