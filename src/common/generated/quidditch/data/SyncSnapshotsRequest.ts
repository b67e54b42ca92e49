// Original file: proto/data.proto

import type { LeaderIdentity as _quidditch_data_LeaderIdentity, LeaderIdentity__Output as _quidditch_data_LeaderIdentity__Output } from '../../quidditch/data/LeaderIdentity.js';
import type { Repository as _quidditch_data_Repository, Repository__Output as _quidditch_data_Repository__Output } from '../../quidditch/data/Repository.js';
import type { ChainOrder as _quidditch_data_ChainOrder, ChainOrder__Output as _quidditch_data_ChainOrder__Output } from '../../quidditch/data/ChainOrder.js';
import type { RestoreTestOrder as _quidditch_data_RestoreTestOrder, RestoreTestOrder__Output as _quidditch_data_RestoreTestOrder__Output } from '../../quidditch/data/RestoreTestOrder.js';
import type { ArchiveCheckOrder as _quidditch_data_ArchiveCheckOrder, ArchiveCheckOrder__Output as _quidditch_data_ArchiveCheckOrder__Output } from '../../quidditch/data/ArchiveCheckOrder.js';
import type { Long } from '@grpc/proto-loader';

export interface SyncSnapshotsRequest {
  'leader'?: (_quidditch_data_LeaderIdentity | null);
  'number'?: (number | string | Long);
  'repositories'?: (_quidditch_data_Repository)[];
  'chains'?: (_quidditch_data_ChainOrder)[];
  'tests'?: (_quidditch_data_RestoreTestOrder)[];
  'wait_ms'?: (number);
  'checks'?: (_quidditch_data_ArchiveCheckOrder)[];
  'time_ms'?: (number | string | Long);
  '_time_ms'?: "time_ms";
}

export interface SyncSnapshotsRequest__Output {
  'leader': (_quidditch_data_LeaderIdentity__Output | null);
  'number': (number);
  'repositories': (_quidditch_data_Repository__Output)[];
  'chains': (_quidditch_data_ChainOrder__Output)[];
  'tests': (_quidditch_data_RestoreTestOrder__Output)[];
  'wait_ms': (number);
  'checks': (_quidditch_data_ArchiveCheckOrder__Output)[];
  'time_ms'?: (number);
  '_time_ms'?: "time_ms";
}
