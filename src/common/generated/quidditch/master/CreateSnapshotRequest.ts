// Original file: proto/snapshots.proto

import type { SnapshotContent as _quidditch_master_SnapshotContent, SnapshotContent__Output as _quidditch_master_SnapshotContent__Output } from '../../quidditch/master/SnapshotContent.js';

export interface CreateSnapshotRequest {
  'repository'?: (string);
  'name'?: (string);
  'content'?: (_quidditch_master_SnapshotContent | null);
  'policy'?: (string);
}

export interface CreateSnapshotRequest__Output {
  'repository': (string);
  'name': (string);
  'content': (_quidditch_master_SnapshotContent__Output | null);
  'policy': (string);
}
