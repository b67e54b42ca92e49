// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface PlanRound {
  'round'?: (number);
  'steps_count'?: (number | string | Long);
  'bytes'?: (number | string | Long);
  'redundancy'?: (number);
  'shards_at_risk_count'?: (number | string | Long);
}

export interface PlanRound__Output {
  'round': (number);
  'steps_count': (number);
  'bytes': (number);
  'redundancy': (number);
  'shards_at_risk_count': (number);
}
