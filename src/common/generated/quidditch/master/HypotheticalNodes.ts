// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface HypotheticalNodes {
  'count'?: (number);
  'tier'?: (string);
  'labels'?: ({[key: string]: string});
  'disk_bytes'?: (number | string | Long);
}

export interface HypotheticalNodes__Output {
  'count': (number);
  'tier': (string);
  'labels': ({[key: string]: string});
  'disk_bytes': (number);
}
