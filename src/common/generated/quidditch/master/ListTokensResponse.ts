// Original file: proto/admin.proto

import type { AccessToken as _quidditch_master_AccessToken, AccessToken__Output as _quidditch_master_AccessToken__Output } from '../../quidditch/master/AccessToken.js';
import type { Long } from '@grpc/proto-loader';

export interface ListTokensResponse {
  'tokens'?: (_quidditch_master_AccessToken)[];
  'cluster_version'?: (number | string | Long);
}

export interface ListTokensResponse__Output {
  'tokens': (_quidditch_master_AccessToken__Output)[];
  'cluster_version': (number);
}
