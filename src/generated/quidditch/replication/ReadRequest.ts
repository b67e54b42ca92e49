// Original file: proto/replication.proto

import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from '../../quidditch/replication/Target.js';

export interface ReadRequest {
  'target'?: (_quidditch_replication_Target | null);
  'ids'?: (string)[];
}

export interface ReadRequest__Output {
  'target': (_quidditch_replication_Target__Output | null);
  'ids': (string)[];
}
