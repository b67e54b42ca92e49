// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface UpdateMemberRequest {
  'member_id'?: (number | string | Long);
  'peer_address'?: (string);
}

export interface UpdateMemberRequest__Output {
  'member_id': (number);
  'peer_address': (string);
}
