// Original file: proto/replication.proto

import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from '../../quidditch/replication/Target.js';

export interface SearchRequest {
  'target'?: (_quidditch_replication_Target | null);
  'query'?: (Buffer | Uint8Array | string);
  'is_linearizable'?: (boolean);
  'skips_queue'?: (boolean);
  '_is_linearizable'?: "is_linearizable";
  '_skips_queue'?: "skips_queue";
}

export interface SearchRequest__Output {
  'target': (_quidditch_replication_Target__Output | null);
  'query': (Buffer);
  'is_linearizable'?: (boolean);
  'skips_queue'?: (boolean);
  '_is_linearizable'?: "is_linearizable";
  '_skips_queue'?: "skips_queue";
}
