// Original file: proto/data.proto


export interface BulkIndexItemResponse {
  'acknowledged'?: (boolean);
  'doc_id'?: (string);
  'error'?: (string);
}

export interface BulkIndexItemResponse__Output {
  'acknowledged': (boolean);
  'doc_id': (string);
  'error': (string);
}
