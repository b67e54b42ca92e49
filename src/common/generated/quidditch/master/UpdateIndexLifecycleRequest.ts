// Original file: proto/lifecycle.proto


export interface UpdateIndexLifecycleRequest {
  'action'?: (string);
  'indices'?: (string)[];
  'policy'?: (string);
  'state'?: (string);
  'include_states'?: (string)[];
}

export interface UpdateIndexLifecycleRequest__Output {
  'action': (string);
  'indices': (string)[];
  'policy': (string);
  'state': (string);
  'include_states': (string)[];
}
