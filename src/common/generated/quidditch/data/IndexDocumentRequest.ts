// Original file: proto/data.proto

import type { Struct as _google_protobuf_Struct, Struct__Output as _google_protobuf_Struct__Output } from '../../google/protobuf/Struct.js';

export interface IndexDocumentRequest {
  'index_name'?: (string);
  'shard_id'?: (number);
  'doc_id'?: (string);
  'document'?: (_google_protobuf_Struct | null);
}

export interface IndexDocumentRequest__Output {
  'index_name': (string);
  'shard_id': (number);
  'doc_id': (string);
  'document': (_google_protobuf_Struct__Output | null);
}
