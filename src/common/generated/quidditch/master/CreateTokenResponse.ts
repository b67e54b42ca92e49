// Original file: proto/admin.proto

import type { AccessToken as _quidditch_master_AccessToken, AccessToken__Output as _quidditch_master_AccessToken__Output } from '../../quidditch/master/AccessToken.js';
import type { Long } from '@grpc/proto-loader';

export interface CreateTokenResponse {
  'secret'?: (string);
  'token'?: (_quidditch_master_AccessToken | null);
  'cluster_version'?: (number | string | Long);
  'warnings'?: (string)[];
}

export interface CreateTokenResponse__Output {
  'secret': (string);
  'token': (_quidditch_master_AccessToken__Output | null);
  'cluster_version': (number);
  'warnings': (string)[];
}
