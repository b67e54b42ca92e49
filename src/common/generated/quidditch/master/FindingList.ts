// Original file: proto/admin.proto

import type { Finding as _quidditch_master_Finding, Finding__Output as _quidditch_master_Finding__Output } from '../../quidditch/master/Finding.js';

export interface FindingList {
  'findings'?: (_quidditch_master_Finding)[];
}

export interface FindingList__Output {
  'findings': (_quidditch_master_Finding__Output)[];
}
