// Original file: proto/lifecycle.proto


export interface LifecycleTransitionInfo {
  'state'?: (string);
  'condition'?: (string);
  'is_met'?: (boolean);
  'current_value'?: (string);
  'required_value'?: (string);
}

export interface LifecycleTransitionInfo__Output {
  'state': (string);
  'condition': (string);
  'is_met': (boolean);
  'current_value': (string);
  'required_value': (string);
}
