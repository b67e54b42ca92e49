// Original file: proto/allocation.proto

import type { StuckCopy as _quidditch_master_StuckCopy, StuckCopy__Output as _quidditch_master_StuckCopy__Output } from '../../quidditch/master/StuckCopy.js';
import type { LeavingCopy as _quidditch_master_LeavingCopy, LeavingCopy__Output as _quidditch_master_LeavingCopy__Output } from '../../quidditch/master/LeavingCopy.js';
import type { LastCopy as _quidditch_master_LastCopy, LastCopy__Output as _quidditch_master_LastCopy__Output } from '../../quidditch/master/LastCopy.js';
import type { Long } from '@grpc/proto-loader';

export interface DrainProgress {
  'copies_left'?: (number | string | Long);
  'bytes_left'?: (number | string | Long);
  'copies_at_start'?: (number | string | Long);
  'fraction_done'?: (number | string);
  'moving_count'?: (number | string | Long);
  'waiting'?: ({[key: string]: number | string | Long});
  'waiting_count'?: (number | string | Long);
  'stuck'?: (_quidditch_master_StuckCopy)[];
  'stuck_count'?: (number | string | Long);
  'eta_seconds'?: (number | string);
  'is_empty'?: (boolean);
  'next'?: (_quidditch_master_LeavingCopy)[];
  'last_copies'?: (_quidditch_master_LastCopy)[];
  'last_copies_count'?: (number | string | Long);
  'unchecked_count'?: (number | string | Long);
  '_copies_at_start'?: "copies_at_start";
  '_eta_seconds'?: "eta_seconds";
}

export interface DrainProgress__Output {
  'copies_left': (number);
  'bytes_left': (number);
  'copies_at_start'?: (number);
  'fraction_done': (number);
  'moving_count': (number);
  'waiting': ({[key: string]: number});
  'waiting_count': (number);
  'stuck': (_quidditch_master_StuckCopy__Output)[];
  'stuck_count': (number);
  'eta_seconds'?: (number);
  'is_empty': (boolean);
  'next': (_quidditch_master_LeavingCopy__Output)[];
  'last_copies': (_quidditch_master_LastCopy__Output)[];
  'last_copies_count': (number);
  'unchecked_count': (number);
  '_copies_at_start'?: "copies_at_start";
  '_eta_seconds'?: "eta_seconds";
}
