// Original file: proto/replication.proto

import type { Document as _quidditch_replication_Document, Document__Output as _quidditch_replication_Document__Output } from '../../quidditch/replication/Document.js';

export interface Repair {
  'ids'?: (string)[];
  'documents'?: (_quidditch_replication_Document)[];
}

export interface Repair__Output {
  'ids': (string)[];
  'documents': (_quidditch_replication_Document__Output)[];
}
