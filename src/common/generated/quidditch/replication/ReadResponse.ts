// Original file: proto/replication.proto

import type { Document as _quidditch_replication_Document, Document__Output as _quidditch_replication_Document__Output } from '../../quidditch/replication/Document.js';

export interface ReadResponse {
  'ids_count'?: (number);
  'documents'?: (_quidditch_replication_Document)[];
}

export interface ReadResponse__Output {
  'ids_count': (number);
  'documents': (_quidditch_replication_Document__Output)[];
}
