// Original file: proto/allocation.proto

import type { Recovery as _quidditch_master_Recovery, Recovery__Output as _quidditch_master_Recovery__Output } from '../../quidditch/master/Recovery.js';
import type { UpcomingMoves as _quidditch_master_UpcomingMoves, UpcomingMoves__Output as _quidditch_master_UpcomingMoves__Output } from '../../quidditch/master/UpcomingMoves.js';
import type { CopyConversion as _quidditch_master_CopyConversion, CopyConversion__Output as _quidditch_master_CopyConversion__Output } from '../../quidditch/master/CopyConversion.js';
import type { Long } from '@grpc/proto-loader';

export interface ListRecoveriesResponse {
  'recoveries'?: (_quidditch_master_Recovery)[];
  'recoveries_count'?: (number | string | Long);
  'cluster_version'?: (number | string | Long);
  'upcoming'?: (_quidditch_master_UpcomingMoves | null);
  'conversions'?: (_quidditch_master_CopyConversion)[];
  'conversions_count'?: (number | string | Long);
}

export interface ListRecoveriesResponse__Output {
  'recoveries': (_quidditch_master_Recovery__Output)[];
  'recoveries_count': (number);
  'cluster_version': (number);
  'upcoming': (_quidditch_master_UpcomingMoves__Output | null);
  'conversions': (_quidditch_master_CopyConversion__Output)[];
  'conversions_count': (number);
}
