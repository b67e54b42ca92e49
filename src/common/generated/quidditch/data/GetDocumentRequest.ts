// Original file: proto/data.proto


export interface GetDocumentRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'doc_id'?: (string);
}

export interface GetDocumentRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'doc_id': (string);
}
