// Original file: proto/allocation.proto


export interface IndexSettingChange {
  'index_name'?: (string);
  'key'?: (string);
  'value'?: (string);
  '_value'?: "value";
}

export interface IndexSettingChange__Output {
  'index_name': (string);
  'key': (string);
  'value'?: (string);
  '_value'?: "value";
}
