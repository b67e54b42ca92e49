// Original file: proto/replication.proto

import type { Outcome as _quidditch_replication_Outcome, Outcome__Output as _quidditch_replication_Outcome__Output } from '../../quidditch/replication/Outcome.js';
import type { Long } from '@grpc/proto-loader';

// Original file: proto/replication.proto

export const _quidditch_replication_WriteResponse_Refusal = {
  REFUSAL_NONE: 'REFUSAL_NONE',
  REFUSAL_NOT_PRIMARY: 'REFUSAL_NOT_PRIMARY',
  REFUSAL_OLD_POSITION: 'REFUSAL_OLD_POSITION',
  REFUSAL_BLOCKED: 'REFUSAL_BLOCKED',
  REFUSAL_BUSY: 'REFUSAL_BUSY',
} as const;

export type _quidditch_replication_WriteResponse_Refusal =
  | 'REFUSAL_NONE'
  | 0
  | 'REFUSAL_NOT_PRIMARY'
  | 1
  | 'REFUSAL_OLD_POSITION'
  | 2
  | 'REFUSAL_BLOCKED'
  | 3
  | 'REFUSAL_BUSY'
  | 4

export type _quidditch_replication_WriteResponse_Refusal__Output = typeof _quidditch_replication_WriteResponse_Refusal[keyof typeof _quidditch_replication_WriteResponse_Refusal]

export interface WriteResponse {
  'refusal'?: (_quidditch_replication_WriteResponse_Refusal);
  'outcomes'?: (_quidditch_replication_Outcome)[];
  'committed_position'?: (number | string | Long);
}

export interface WriteResponse__Output {
  'refusal': (_quidditch_replication_WriteResponse_Refusal__Output);
  'outcomes': (_quidditch_replication_Outcome__Output)[];
  'committed_position': (number);
}
