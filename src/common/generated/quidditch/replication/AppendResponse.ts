// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

// Original file: proto/replication.proto

export const _quidditch_replication_AppendResponse_State = {
  STATE_UNSPECIFIED: 'STATE_UNSPECIFIED',
  STATE_FOLLOWS: 'STATE_FOLLOWS',
  STATE_DIVERGED: 'STATE_DIVERGED',
  STATE_AHEAD: 'STATE_AHEAD',
  STATE_RECOVERING: 'STATE_RECOVERING',
  STATE_BUSY: 'STATE_BUSY',
  STATE_NEWER: 'STATE_NEWER',
} as const;

export type _quidditch_replication_AppendResponse_State =
  | 'STATE_UNSPECIFIED'
  | 0
  | 'STATE_FOLLOWS'
  | 1
  | 'STATE_DIVERGED'
  | 2
  | 'STATE_AHEAD'
  | 3
  | 'STATE_RECOVERING'
  | 4
  | 'STATE_BUSY'
  | 5
  | 'STATE_NEWER'
  | 6

export type _quidditch_replication_AppendResponse_State__Output = typeof _quidditch_replication_AppendResponse_State[keyof typeof _quidditch_replication_AppendResponse_State]

export interface AppendResponse {
  'state'?: (_quidditch_replication_AppendResponse_State);
  'position'?: (number | string | Long);
  'diverged_ids'?: (string)[];
}

export interface AppendResponse__Output {
  'state': (_quidditch_replication_AppendResponse_State__Output);
  'position': (number);
  'diverged_ids': (string)[];
}
