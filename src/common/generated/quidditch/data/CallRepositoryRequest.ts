// Original file: proto/data.proto

import type { LeaderIdentity as _quidditch_data_LeaderIdentity, LeaderIdentity__Output as _quidditch_data_LeaderIdentity__Output } from '../../quidditch/data/LeaderIdentity.js';
import type { Repository as _quidditch_data_Repository, Repository__Output as _quidditch_data_Repository__Output } from '../../quidditch/data/Repository.js';

// Original file: proto/data.proto

export const _quidditch_data_CallRepositoryRequest_Action = {
  ACTION_UNSPECIFIED: 'ACTION_UNSPECIFIED',
  ACTION_READ: 'ACTION_READ',
  ACTION_WRITE: 'ACTION_WRITE',
  ACTION_LIST: 'ACTION_LIST',
  ACTION_DELETE: 'ACTION_DELETE',
  ACTION_DELETE_CLUSTER: 'ACTION_DELETE_CLUSTER',
  ACTION_CHECK: 'ACTION_CHECK',
} as const;

export type _quidditch_data_CallRepositoryRequest_Action =
  | 'ACTION_UNSPECIFIED'
  | 0
  | 'ACTION_READ'
  | 1
  | 'ACTION_WRITE'
  | 2
  | 'ACTION_LIST'
  | 3
  | 'ACTION_DELETE'
  | 4
  | 'ACTION_DELETE_CLUSTER'
  | 5
  | 'ACTION_CHECK'
  | 6

export type _quidditch_data_CallRepositoryRequest_Action__Output = typeof _quidditch_data_CallRepositoryRequest_Action[keyof typeof _quidditch_data_CallRepositoryRequest_Action]

export interface CallRepositoryRequest {
  'leader'?: (_quidditch_data_LeaderIdentity | null);
  'repository'?: (_quidditch_data_Repository | null);
  'action'?: (_quidditch_data_CallRepositoryRequest_Action);
  'key'?: (string);
  'content'?: (Buffer | Uint8Array | string);
  'is_shallow'?: (boolean);
  'page'?: (string);
  'is_probe'?: (boolean);
  '_page'?: "page";
  '_is_probe'?: "is_probe";
}

export interface CallRepositoryRequest__Output {
  'leader': (_quidditch_data_LeaderIdentity__Output | null);
  'repository': (_quidditch_data_Repository__Output | null);
  'action': (_quidditch_data_CallRepositoryRequest_Action__Output);
  'key': (string);
  'content': (Buffer);
  'is_shallow': (boolean);
  'page'?: (string);
  'is_probe'?: (boolean);
  '_page'?: "page";
  '_is_probe'?: "is_probe";
}
