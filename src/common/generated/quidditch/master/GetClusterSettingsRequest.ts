// Original file: proto/allocation.proto


export interface GetClusterSettingsRequest {
  'prefixes'?: (string)[];
}

export interface GetClusterSettingsRequest__Output {
  'prefixes': (string)[];
}
