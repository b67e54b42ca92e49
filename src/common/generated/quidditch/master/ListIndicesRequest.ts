// Original file: proto/allocation.proto


export interface ListIndicesRequest {
  'index_names'?: (string)[];
  'page_size'?: (number);
  'page_token'?: (string);
}

export interface ListIndicesRequest__Output {
  'index_names': (string)[];
  'page_size': (number);
  'page_token': (string);
}
