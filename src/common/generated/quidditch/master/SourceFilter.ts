// Original file: proto/master.proto


export interface SourceFilter {
  'includes'?: (string)[];
  'excludes'?: (string)[];
}

export interface SourceFilter__Output {
  'includes': (string)[];
  'excludes': (string)[];
}
