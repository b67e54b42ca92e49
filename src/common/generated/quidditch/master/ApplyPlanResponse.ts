// Original file: proto/allocation.proto

import type { RerouteAnswer as _quidditch_master_RerouteAnswer, RerouteAnswer__Output as _quidditch_master_RerouteAnswer__Output } from '../../quidditch/master/RerouteAnswer.js';
import type { LastingChange as _quidditch_master_LastingChange, LastingChange__Output as _quidditch_master_LastingChange__Output } from '../../quidditch/master/LastingChange.js';
import type { Long } from '@grpc/proto-loader';

export interface ApplyPlanResponse {
  'plan_id'?: (string);
  'accepted_count'?: (number | string | Long);
  'refused'?: (_quidditch_master_RerouteAnswer)[];
  'refused_count'?: (number | string | Long);
  'cluster_version'?: (number | string | Long);
  'changes'?: (_quidditch_master_LastingChange)[];
}

export interface ApplyPlanResponse__Output {
  'plan_id': (string);
  'accepted_count': (number);
  'refused': (_quidditch_master_RerouteAnswer__Output)[];
  'refused_count': (number);
  'cluster_version': (number);
  'changes': (_quidditch_master_LastingChange__Output)[];
}
