// Original file: proto/data.proto

import type { Struct as _google_protobuf_Struct, Struct__Output as _google_protobuf_Struct__Output } from '../../google/protobuf/Struct.js';

export interface SearchHit {
  'id'?: (string);
  'score'?: (number | string);
  'source'?: (_google_protobuf_Struct | null);
  'sort'?: (number | string)[];
}

export interface SearchHit__Output {
  'id': (string);
  'score': (number);
  'source': (_google_protobuf_Struct__Output | null);
  'sort': (number)[];
}
