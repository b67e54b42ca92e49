// Original file: proto/replication.proto

import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from '../../quidditch/replication/Target.js';
import type { ReplicaState as _quidditch_replication_ReplicaState, ReplicaState__Output as _quidditch_replication_ReplicaState__Output } from '../../quidditch/replication/ReplicaState.js';

export interface ReadRequest {
  'target'?: (_quidditch_replication_Target | null);
  'ids'?: (string)[];
  'replica'?: (_quidditch_replication_ReplicaState | null);
  '_replica'?: "replica";
}

export interface ReadRequest__Output {
  'target': (_quidditch_replication_Target__Output | null);
  'ids': (string)[];
  'replica'?: (_quidditch_replication_ReplicaState__Output | null);
  '_replica'?: "replica";
}
