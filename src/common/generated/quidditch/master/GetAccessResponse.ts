// Original file: proto/master.proto

import type { TokenLimits as _quidditch_master_TokenLimits, TokenLimits__Output as _quidditch_master_TokenLimits__Output } from '../../quidditch/master/TokenLimits.js';

export interface GetAccessResponse {
  'name'?: (string);
  'roles'?: (string)[];
  'rejection'?: (string);
  'http_port'?: (number);
  'http_has_tls'?: (boolean);
  'limits'?: (_quidditch_master_TokenLimits | null);
  'has_lost_revision'?: (boolean);
}

export interface GetAccessResponse__Output {
  'name': (string);
  'roles': (string)[];
  'rejection': (string);
  'http_port': (number);
  'http_has_tls': (boolean);
  'limits': (_quidditch_master_TokenLimits__Output | null);
  'has_lost_revision': (boolean);
}
