// Original file: proto/allocation.proto


export interface ListDataNodesRequest {
  'page_size'?: (number);
  'page_token'?: (string);
}

export interface ListDataNodesRequest__Output {
  'page_size': (number);
  'page_token': (string);
}
