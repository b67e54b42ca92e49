// Original file: proto/data.proto


export interface ShardSearchStats {
  'total'?: (number);
  'successful'?: (number);
  'failed'?: (number);
}

export interface ShardSearchStats__Output {
  'total': (number);
  'successful': (number);
  'failed': (number);
}
