// Original file: proto/allocation.proto


export interface NodeWeights {
  'copies'?: (number | string);
  'index_copies'?: (number | string);
  'primaries'?: (number | string);
  'index_primaries'?: (number | string);
  'bytes'?: (number | string);
  'cpu_percent'?: (number | string);
  'search_per_sec'?: (number | string);
  'indexing_per_sec'?: (number | string);
  'cost'?: (number | string);
  'rank'?: (number);
  '_bytes'?: "bytes";
  '_cpu_percent'?: "cpu_percent";
  '_search_per_sec'?: "search_per_sec";
  '_indexing_per_sec'?: "indexing_per_sec";
}

export interface NodeWeights__Output {
  'copies': (number);
  'index_copies': (number);
  'primaries': (number);
  'index_primaries': (number);
  'bytes'?: (number);
  'cpu_percent'?: (number);
  'search_per_sec'?: (number);
  'indexing_per_sec'?: (number);
  'cost': (number);
  'rank': (number);
  '_bytes'?: "bytes";
  '_cpu_percent'?: "cpu_percent";
  '_search_per_sec'?: "search_per_sec";
  '_indexing_per_sec'?: "indexing_per_sec";
}
