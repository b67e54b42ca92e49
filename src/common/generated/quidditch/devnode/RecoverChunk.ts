// Original file: proto/devnode.proto

import type { StoredDocument as _quidditch_devnode_StoredDocument, StoredDocument__Output as _quidditch_devnode_StoredDocument__Output } from '../../quidditch/devnode/StoredDocument.js';
import type { Long } from '@grpc/proto-loader';

export interface RecoverChunk {
  'documents'?: (_quidditch_devnode_StoredDocument)[];
  'total_bytes'?: (number | string | Long);
}

export interface RecoverChunk__Output {
  'documents': (_quidditch_devnode_StoredDocument__Output)[];
  'total_bytes': (number);
}
