// Original file: proto/lifecycle.proto

import type { Long } from '@grpc/proto-loader';

export interface LifecycleStepInfo {
  'action'?: (string);
  'state'?: (string);
  'description'?: (string);
  'at_ms'?: (number | string | Long);
  'after_ms'?: (number | string | Long);
  'condition'?: (string);
  'problem'?: (string);
  'earlier_if'?: (string);
  '_at_ms'?: "at_ms";
  '_after_ms'?: "after_ms";
}

export interface LifecycleStepInfo__Output {
  'action': (string);
  'state': (string);
  'description': (string);
  'at_ms'?: (number);
  'after_ms'?: (number);
  'condition': (string);
  'problem': (string);
  'earlier_if': (string);
  '_at_ms'?: "at_ms";
  '_after_ms'?: "after_ms";
}
