// Original file: proto/lifecycle.proto


export interface ExplainLifecycleRequest {
  'indices'?: (string)[];
  'policy'?: (string);
  'policy_json'?: (string);
  'new_index_of_stream'?: (string);
  'offset'?: (number);
  'limit'?: (number);
  'page_token'?: (string);
}

export interface ExplainLifecycleRequest__Output {
  'indices': (string)[];
  'policy': (string);
  'policy_json': (string);
  'new_index_of_stream': (string);
  'offset': (number);
  'limit': (number);
  'page_token': (string);
}
