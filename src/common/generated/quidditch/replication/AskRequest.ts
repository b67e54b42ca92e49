// Original file: proto/replication.proto

import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from '../../quidditch/replication/Target.js';

export interface AskRequest {
  'targets'?: (_quidditch_replication_Target)[];
  'query'?: (Buffer | Uint8Array | string);
}

export interface AskRequest__Output {
  'targets': (_quidditch_replication_Target__Output)[];
  'query': (Buffer);
}
