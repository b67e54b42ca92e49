// Original file: proto/snapshots.proto


export interface RepositoryInfo {
  'name'?: (string);
  'type'?: (string);
  'settings'?: ({[key: string]: string});
}

export interface RepositoryInfo__Output {
  'name': (string);
  'type': (string);
  'settings': ({[key: string]: string});
}
