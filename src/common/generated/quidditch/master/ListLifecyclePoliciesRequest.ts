// Original file: proto/lifecycle.proto


export interface ListLifecyclePoliciesRequest {
  'names'?: (string)[];
}

export interface ListLifecyclePoliciesRequest__Output {
  'names': (string)[];
}
