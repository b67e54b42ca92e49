// Original file: proto/data.proto

import type { ChainReport as _quidditch_data_ChainReport, ChainReport__Output as _quidditch_data_ChainReport__Output } from '../../quidditch/data/ChainReport.js';
import type { RestoreTestReport as _quidditch_data_RestoreTestReport, RestoreTestReport__Output as _quidditch_data_RestoreTestReport__Output } from '../../quidditch/data/RestoreTestReport.js';
import type { ArchiveCheckReport as _quidditch_data_ArchiveCheckReport, ArchiveCheckReport__Output as _quidditch_data_ArchiveCheckReport__Output } from '../../quidditch/data/ArchiveCheckReport.js';

export interface SyncSnapshotsResponse {
  'chains'?: (_quidditch_data_ChainReport)[];
  'tests'?: (_quidditch_data_RestoreTestReport)[];
  'checks'?: (_quidditch_data_ArchiveCheckReport)[];
}

export interface SyncSnapshotsResponse__Output {
  'chains': (_quidditch_data_ChainReport__Output)[];
  'tests': (_quidditch_data_RestoreTestReport__Output)[];
  'checks': (_quidditch_data_ArchiveCheckReport__Output)[];
}
