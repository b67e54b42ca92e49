// Original file: proto/data.proto


export interface DeleteDocumentRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'doc_id'?: (string);
}

export interface DeleteDocumentRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'doc_id': (string);
}
