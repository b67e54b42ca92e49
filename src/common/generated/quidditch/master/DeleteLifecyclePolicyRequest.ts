// Original file: proto/lifecycle.proto


export interface DeleteLifecyclePolicyRequest {
  'name'?: (string);
}

export interface DeleteLifecyclePolicyRequest__Output {
  'name': (string);
}
