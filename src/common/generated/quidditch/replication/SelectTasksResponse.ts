// Original file: proto/replication.proto


export interface SelectTasksResponse {
  'reports'?: (string)[];
}

export interface SelectTasksResponse__Output {
  'reports': (string)[];
}
