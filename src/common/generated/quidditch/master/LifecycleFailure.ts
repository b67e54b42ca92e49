// Original file: proto/lifecycle.proto


export interface LifecycleFailure {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'reason'?: (string);
}

export interface LifecycleFailure__Output {
  'index_name': (string);
  'index_uuid': (string);
  'reason': (string);
}
