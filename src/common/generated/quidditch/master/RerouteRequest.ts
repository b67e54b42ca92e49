// Original file: proto/allocation.proto

import type { RerouteCommand as _quidditch_master_RerouteCommand, RerouteCommand__Output as _quidditch_master_RerouteCommand__Output } from '../../quidditch/master/RerouteCommand.js';

export interface RerouteRequest {
  'commands'?: (_quidditch_master_RerouteCommand)[];
  'dry_run'?: (boolean);
  'owner'?: (string);
  'reason'?: (string);
}

export interface RerouteRequest__Output {
  'commands': (_quidditch_master_RerouteCommand__Output)[];
  'dry_run': (boolean);
  'owner': (string);
  'reason': (string);
}
