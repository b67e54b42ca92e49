// Original file: proto/allocation.proto


export interface ListSettingsHistoryRequest {
  'prefixes'?: (string)[];
}

export interface ListSettingsHistoryRequest__Output {
  'prefixes': (string)[];
}
