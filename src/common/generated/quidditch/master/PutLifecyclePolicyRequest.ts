// Original file: proto/lifecycle.proto

import type { Long } from '@grpc/proto-loader';

export interface PutLifecyclePolicyRequest {
  'name'?: (string);
  'policy_json'?: (string);
  'create_only'?: (boolean);
  'if_version'?: (number | string | Long);
  '_if_version'?: "if_version";
}

export interface PutLifecyclePolicyRequest__Output {
  'name': (string);
  'policy_json': (string);
  'create_only': (boolean);
  'if_version'?: (number);
  '_if_version'?: "if_version";
}
