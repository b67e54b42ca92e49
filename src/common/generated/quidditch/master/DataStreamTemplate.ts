// Original file: proto/lifecycle.proto


export interface DataStreamTemplate {
  'settings'?: ({[key: string]: string});
  'timestamp_field'?: (string);
}

export interface DataStreamTemplate__Output {
  'settings': ({[key: string]: string});
  'timestamp_field': (string);
}
