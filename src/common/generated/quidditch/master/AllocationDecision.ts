// Original file: proto/allocation.proto

import type { AllocationVerdict as _quidditch_master_AllocationVerdict, AllocationVerdict__Output as _quidditch_master_AllocationVerdict__Output } from '../../quidditch/master/AllocationVerdict.js';
import type { Long } from '@grpc/proto-loader';

export interface AllocationDecision {
  'code'?: (string);
  'verdict'?: (_quidditch_master_AllocationVerdict);
  'text'?: (string);
  'setting'?: (string);
  'retry_in_ms'?: (number | string | Long);
  'decider'?: (string);
  '_retry_in_ms'?: "retry_in_ms";
}

export interface AllocationDecision__Output {
  'code': (string);
  'verdict': (_quidditch_master_AllocationVerdict__Output);
  'text': (string);
  'setting': (string);
  'retry_in_ms'?: (number);
  'decider': (string);
  '_retry_in_ms'?: "retry_in_ms";
}
