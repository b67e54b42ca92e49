// Original file: proto/data.proto

import type { BulkIndexItemResponse as _quidditch_data_BulkIndexItemResponse, BulkIndexItemResponse__Output as _quidditch_data_BulkIndexItemResponse__Output } from '../../quidditch/data/BulkIndexItemResponse.js';
import type { Long } from '@grpc/proto-loader';

export interface BulkIndexResponse {
  'has_errors'?: (boolean);
  'items'?: (_quidditch_data_BulkIndexItemResponse)[];
  'took_millis'?: (number | string | Long);
}

export interface BulkIndexResponse__Output {
  'has_errors': (boolean);
  'items': (_quidditch_data_BulkIndexItemResponse__Output)[];
  'took_millis': (number);
}
