// Original file: proto/data.proto

import type { Struct as _google_protobuf_Struct, Struct__Output as _google_protobuf_Struct__Output } from '../../google/protobuf/Struct.js';

export interface BulkIndexItem {
  'doc_id'?: (string);
  'document'?: (_google_protobuf_Struct | null);
}

export interface BulkIndexItem__Output {
  'doc_id': (string);
  'document': (_google_protobuf_Struct__Output | null);
}
