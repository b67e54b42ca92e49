// Original file: proto/data.proto

import type { Struct as _google_protobuf_Struct, Struct__Output as _google_protobuf_Struct__Output } from '../../google/protobuf/Struct.js';
import type { Long } from '@grpc/proto-loader';

export interface GetDocumentResponse {
  'found'?: (boolean);
  'doc_id'?: (string);
  'document'?: (_google_protobuf_Struct | null);
  'version'?: (number | string | Long);
}

export interface GetDocumentResponse__Output {
  'found': (boolean);
  'doc_id': (string);
  'document': (_google_protobuf_Struct__Output | null);
  'version': (number);
}
