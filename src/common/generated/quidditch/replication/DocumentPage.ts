// Original file: proto/replication.proto

import type { Document as _quidditch_replication_Document, Document__Output as _quidditch_replication_Document__Output } from '../../quidditch/replication/Document.js';

export interface DocumentPage {
  'documents'?: (_quidditch_replication_Document)[];
}

export interface DocumentPage__Output {
  'documents': (_quidditch_replication_Document__Output)[];
}
