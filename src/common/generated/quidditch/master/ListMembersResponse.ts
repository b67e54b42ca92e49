// Original file: proto/admin.proto

import type { Members as _quidditch_master_Members, Members__Output as _quidditch_master_Members__Output } from '../../quidditch/master/Members.js';
import type { Upgrade as _quidditch_master_Upgrade, Upgrade__Output as _quidditch_master_Upgrade__Output } from '../../quidditch/master/Upgrade.js';
import type { FindingList as _quidditch_master_FindingList, FindingList__Output as _quidditch_master_FindingList__Output } from '../../quidditch/master/FindingList.js';
import type { Long } from '@grpc/proto-loader';

export interface ListMembersResponse {
  'members'?: (_quidditch_master_Members | null);
  'upgrade'?: (_quidditch_master_Upgrade | null);
  'warnings'?: (string)[];
  'moved'?: (string);
  'troubles'?: (string)[];
  'release'?: (string);
  'http_address'?: (string);
  'own_findings'?: (_quidditch_master_FindingList | null);
  'capacity_bytes'?: (number | string | Long);
  'lasting_capacity_bytes'?: (number | string | Long);
  '_moved'?: "moved";
  '_release'?: "release";
  '_http_address'?: "http_address";
  '_capacity_bytes'?: "capacity_bytes";
  '_lasting_capacity_bytes'?: "lasting_capacity_bytes";
}

export interface ListMembersResponse__Output {
  'members': (_quidditch_master_Members__Output | null);
  'upgrade': (_quidditch_master_Upgrade__Output | null);
  'warnings': (string)[];
  'moved'?: (string);
  'troubles': (string)[];
  'release'?: (string);
  'http_address'?: (string);
  'own_findings': (_quidditch_master_FindingList__Output | null);
  'capacity_bytes'?: (number);
  'lasting_capacity_bytes'?: (number);
  '_moved'?: "moved";
  '_release'?: "release";
  '_http_address'?: "http_address";
  '_capacity_bytes'?: "capacity_bytes";
  '_lasting_capacity_bytes'?: "lasting_capacity_bytes";
}
