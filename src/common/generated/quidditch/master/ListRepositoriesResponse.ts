// Original file: proto/snapshots.proto

import type { RepositoryInfo as _quidditch_master_RepositoryInfo, RepositoryInfo__Output as _quidditch_master_RepositoryInfo__Output } from '../../quidditch/master/RepositoryInfo.js';

export interface ListRepositoriesResponse {
  'repositories'?: (_quidditch_master_RepositoryInfo)[];
}

export interface ListRepositoriesResponse__Output {
  'repositories': (_quidditch_master_RepositoryInfo__Output)[];
}
