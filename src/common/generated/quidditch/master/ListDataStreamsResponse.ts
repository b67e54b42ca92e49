// Original file: proto/lifecycle.proto

import type { DataStreamInfo as _quidditch_master_DataStreamInfo, DataStreamInfo__Output as _quidditch_master_DataStreamInfo__Output } from '../../quidditch/master/DataStreamInfo.js';

export interface ListDataStreamsResponse {
  'streams'?: (_quidditch_master_DataStreamInfo)[];
}

export interface ListDataStreamsResponse__Output {
  'streams': (_quidditch_master_DataStreamInfo__Output)[];
}
