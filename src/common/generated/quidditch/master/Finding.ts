// Original file: proto/admin.proto

import type { Severity as _quidditch_master_Severity, Severity__Output as _quidditch_master_Severity__Output } from '../../quidditch/master/Severity.js';
import type { Long } from '@grpc/proto-loader';

export interface Finding {
  'kind'?: (string);
  'subjects'?: (string)[];
  'severity'?: (_quidditch_master_Severity);
  'text'?: (string);
  'consequences'?: (string)[];
  'advice'?: (string);
  'commands'?: (string)[];
  'since_ms'?: (number | string | Long);
  'is_older'?: (boolean);
}

export interface Finding__Output {
  'kind': (string);
  'subjects': (string)[];
  'severity': (_quidditch_master_Severity__Output);
  'text': (string);
  'consequences': (string)[];
  'advice': (string);
  'commands': (string)[];
  'since_ms': (number);
  'is_older': (boolean);
}
