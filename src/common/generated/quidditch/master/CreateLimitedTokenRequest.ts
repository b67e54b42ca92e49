// Original file: proto/admin.proto

import type { CreateTokenRequest as _quidditch_master_CreateTokenRequest, CreateTokenRequest__Output as _quidditch_master_CreateTokenRequest__Output } from '../../quidditch/master/CreateTokenRequest.js';

export interface CreateLimitedTokenRequest {
  'token'?: (_quidditch_master_CreateTokenRequest | null);
  'indices'?: (string)[];
}

export interface CreateLimitedTokenRequest__Output {
  'token': (_quidditch_master_CreateTokenRequest__Output | null);
  'indices': (string)[];
}
