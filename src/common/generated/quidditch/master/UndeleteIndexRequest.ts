// Original file: proto/allocation.proto


export interface UndeleteIndexRequest {
  'index'?: (string);
  'without_aliases'?: (boolean);
  'new_name'?: (string);
}

export interface UndeleteIndexRequest__Output {
  'index': (string);
  'without_aliases': (boolean);
  'new_name': (string);
}
