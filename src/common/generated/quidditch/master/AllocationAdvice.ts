// Original file: proto/allocation.proto

import type { AllocationDecision as _quidditch_master_AllocationDecision, AllocationDecision__Output as _quidditch_master_AllocationDecision__Output } from '../../quidditch/master/AllocationDecision.js';
import type { AdvisedChange as _quidditch_master_AdvisedChange, AdvisedChange__Output as _quidditch_master_AdvisedChange__Output } from '../../quidditch/master/AdvisedChange.js';
import type { Long } from '@grpc/proto-loader';

// Original file: proto/allocation.proto

export const _quidditch_master_AllocationAdvice_Kind = {
  KIND_UNSPECIFIED: 'KIND_UNSPECIFIED',
  KIND_NOTHING_TO_DO: 'KIND_NOTHING_TO_DO',
  KIND_WILL_BE_ASSIGNED: 'KIND_WILL_BE_ASSIGNED',
  KIND_FIX: 'KIND_FIX',
  KIND_CANNOT: 'KIND_CANNOT',
} as const;

export type _quidditch_master_AllocationAdvice_Kind =
  | 'KIND_UNSPECIFIED'
  | 0
  | 'KIND_NOTHING_TO_DO'
  | 1
  | 'KIND_WILL_BE_ASSIGNED'
  | 2
  | 'KIND_FIX'
  | 3
  | 'KIND_CANNOT'
  | 4

export type _quidditch_master_AllocationAdvice_Kind__Output = typeof _quidditch_master_AllocationAdvice_Kind[keyof typeof _quidditch_master_AllocationAdvice_Kind]

export interface AllocationAdvice {
  'kind'?: (_quidditch_master_AllocationAdvice_Kind);
  'slot'?: (number);
  'text'?: (string);
  'why'?: (_quidditch_master_AllocationDecision | null);
  'changes'?: (_quidditch_master_AdvisedChange)[];
  'node_id'?: (string);
  'missing_nodes'?: (string)[];
  'in_ms'?: (number | string | Long);
  '_in_ms'?: "in_ms";
}

export interface AllocationAdvice__Output {
  'kind': (_quidditch_master_AllocationAdvice_Kind__Output);
  'slot': (number);
  'text': (string);
  'why': (_quidditch_master_AllocationDecision__Output | null);
  'changes': (_quidditch_master_AdvisedChange__Output)[];
  'node_id': (string);
  'missing_nodes': (string)[];
  'in_ms'?: (number);
  '_in_ms'?: "in_ms";
}
