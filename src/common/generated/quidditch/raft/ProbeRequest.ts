// Original file: proto/raft.proto

import type { Introduction as _quidditch_raft_Introduction, Introduction__Output as _quidditch_raft_Introduction__Output } from '../../quidditch/raft/Introduction.js';
import type { Long } from '@grpc/proto-loader';

export interface ProbeRequest {
  'nonce'?: (number | string | Long);
  'founders'?: (string)[];
  'cluster_uuid'?: (string);
  'members'?: (string)[];
  'sender'?: (_quidditch_raft_Introduction | null);
  'newer'?: (_quidditch_raft_Introduction | null);
}

export interface ProbeRequest__Output {
  'nonce': (number);
  'founders': (string)[];
  'cluster_uuid': (string);
  'members': (string)[];
  'sender': (_quidditch_raft_Introduction__Output | null);
  'newer': (_quidditch_raft_Introduction__Output | null);
}
