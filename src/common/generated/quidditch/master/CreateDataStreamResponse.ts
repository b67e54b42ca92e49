// Original file: proto/lifecycle.proto


export interface CreateDataStreamResponse {
  'index_name'?: (string);
  'template'?: (string);
  'is_template_new'?: (boolean);
  'policy'?: (string);
  'warnings'?: (string)[];
}

export interface CreateDataStreamResponse__Output {
  'index_name': (string);
  'template': (string);
  'is_template_new': (boolean);
  'policy': (string);
  'warnings': (string)[];
}
