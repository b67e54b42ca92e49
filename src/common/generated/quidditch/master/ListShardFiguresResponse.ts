// Original file: proto/allocation.proto

import type { IndexFigures as _quidditch_master_IndexFigures, IndexFigures__Output as _quidditch_master_IndexFigures__Output } from '../../quidditch/master/IndexFigures.js';

export interface ListShardFiguresResponse {
  'indices'?: (_quidditch_master_IndexFigures)[];
  'next_page_token'?: (string);
}

export interface ListShardFiguresResponse__Output {
  'indices': (_quidditch_master_IndexFigures__Output)[];
  'next_page_token': (string);
}
