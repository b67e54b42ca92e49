// Original file: proto/replication.proto

import type { History as _quidditch_replication_History, History__Output as _quidditch_replication_History__Output } from '../../quidditch/replication/History.js';
import type { Document as _quidditch_replication_Document, Document__Output as _quidditch_replication_Document__Output } from '../../quidditch/replication/Document.js';
import type { Repair as _quidditch_replication_Repair, Repair__Output as _quidditch_replication_Repair__Output } from '../../quidditch/replication/Repair.js';
import type { ImagePart as _quidditch_replication_ImagePart, ImagePart__Output as _quidditch_replication_ImagePart__Output } from '../../quidditch/replication/ImagePart.js';

export interface FetchResponse {
  'history'?: (_quidditch_replication_History | null);
  'entries'?: (Buffer | Uint8Array | string)[];
  'documents'?: (_quidditch_replication_Document)[];
  'repair'?: (_quidditch_replication_Repair | null);
  'stored_cursor'?: (string);
  'image'?: (_quidditch_replication_ImagePart | null);
  '_stored_cursor'?: "stored_cursor";
}

export interface FetchResponse__Output {
  'history': (_quidditch_replication_History__Output | null);
  'entries': (Buffer)[];
  'documents': (_quidditch_replication_Document__Output)[];
  'repair': (_quidditch_replication_Repair__Output | null);
  'stored_cursor'?: (string);
  'image': (_quidditch_replication_ImagePart__Output | null);
  '_stored_cursor'?: "stored_cursor";
}
