// Original file: proto/allocation.proto

import type { RerouteAnswer as _quidditch_master_RerouteAnswer, RerouteAnswer__Output as _quidditch_master_RerouteAnswer__Output } from '../../quidditch/master/RerouteAnswer.js';
import type { Long } from '@grpc/proto-loader';

export interface RerouteResponse {
  'answers'?: (_quidditch_master_RerouteAnswer)[];
  'is_accepted'?: (boolean);
  'dry_run'?: (boolean);
  'cluster_version'?: (number | string | Long);
}

export interface RerouteResponse__Output {
  'answers': (_quidditch_master_RerouteAnswer__Output)[];
  'is_accepted': (boolean);
  'dry_run': (boolean);
  'cluster_version': (number);
}
