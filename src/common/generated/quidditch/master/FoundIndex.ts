// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

// Original file: proto/allocation.proto

export const _quidditch_master_FoundIndex_Outcome = {
  OUTCOME_UNSPECIFIED: 'OUTCOME_UNSPECIFIED',
  OUTCOME_ADOPTED: 'OUTCOME_ADOPTED',
  OUTCOME_SKIPPED: 'OUTCOME_SKIPPED',
  OUTCOME_UNCERTAIN: 'OUTCOME_UNCERTAIN',
} as const;

export type _quidditch_master_FoundIndex_Outcome =
  | 'OUTCOME_UNSPECIFIED'
  | 0
  | 'OUTCOME_ADOPTED'
  | 1
  | 'OUTCOME_SKIPPED'
  | 2
  | 'OUTCOME_UNCERTAIN'
  | 3

export type _quidditch_master_FoundIndex_Outcome__Output = typeof _quidditch_master_FoundIndex_Outcome[keyof typeof _quidditch_master_FoundIndex_Outcome]

export interface FoundIndex {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'outcome'?: (_quidditch_master_FoundIndex_Outcome);
  'shards_count'?: (number);
  'replicas_count'?: (number);
  'docs_count'?: (number | string | Long);
  'aliases'?: (string)[];
  'warnings'?: (string)[];
}

export interface FoundIndex__Output {
  'index_name': (string);
  'index_uuid': (string);
  'outcome': (_quidditch_master_FoundIndex_Outcome__Output);
  'shards_count': (number);
  'replicas_count': (number);
  'docs_count': (number);
  'aliases': (string)[];
  'warnings': (string)[];
}
