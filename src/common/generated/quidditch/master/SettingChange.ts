// Original file: proto/allocation.proto


export interface SettingChange {
  'key'?: (string);
  'value'?: (string);
  '_value'?: "value";
}

export interface SettingChange__Output {
  'key': (string);
  'value'?: (string);
  '_value'?: "value";
}
