// Original file: proto/data.proto


export interface DescribeIndexRequest {
  'index_uuid'?: (string);
  'include_record'?: (boolean);
}

export interface DescribeIndexRequest__Output {
  'index_uuid': (string);
  'include_record': (boolean);
}
