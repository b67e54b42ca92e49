// Original file: proto/data.proto

import type { TotalHits as _quidditch_data_TotalHits, TotalHits__Output as _quidditch_data_TotalHits__Output } from '../../quidditch/data/TotalHits.js';
import type { SearchHit as _quidditch_data_SearchHit, SearchHit__Output as _quidditch_data_SearchHit__Output } from '../../quidditch/data/SearchHit.js';

export interface SearchHits {
  'total'?: (_quidditch_data_TotalHits | null);
  'max_score'?: (number | string);
  'hits'?: (_quidditch_data_SearchHit)[];
}

export interface SearchHits__Output {
  'total': (_quidditch_data_TotalHits__Output | null);
  'max_score': (number);
  'hits': (_quidditch_data_SearchHit__Output)[];
}
