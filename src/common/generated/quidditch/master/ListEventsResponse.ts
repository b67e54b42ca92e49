// Original file: proto/admin.proto

import type { ClusterEvent as _quidditch_master_ClusterEvent, ClusterEvent__Output as _quidditch_master_ClusterEvent__Output } from '../../quidditch/master/ClusterEvent.js';

export interface ListEventsResponse {
  'events'?: (_quidditch_master_ClusterEvent)[];
  'cursor'?: (string);
  'has_more'?: (boolean);
  'cluster_uuid'?: (string);
}

export interface ListEventsResponse__Output {
  'events': (_quidditch_master_ClusterEvent__Output)[];
  'cursor': (string);
  'has_more': (boolean);
  'cluster_uuid': (string);
}
