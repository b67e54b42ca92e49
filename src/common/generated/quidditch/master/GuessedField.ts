// Original file: proto/master.proto


export interface GuessedField {
  'name'?: (string);
  'mapping_json'?: (string);
  'is_mixed'?: (boolean);
}

export interface GuessedField__Output {
  'name': (string);
  'mapping_json': (string);
  'is_mixed': (boolean);
}
