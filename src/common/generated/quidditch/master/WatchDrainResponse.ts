// Original file: proto/allocation.proto

import type { DrainProgress as _quidditch_master_DrainProgress, DrainProgress__Output as _quidditch_master_DrainProgress__Output } from '../../quidditch/master/DrainProgress.js';

// Original file: proto/allocation.proto

export const _quidditch_master_WatchDrainResponse_Event = {
  EVENT_UNSPECIFIED: 'EVENT_UNSPECIFIED',
  EVENT_PROGRESS: 'EVENT_PROGRESS',
  EVENT_EMPTY: 'EVENT_EMPTY',
  EVENT_ENDED: 'EVENT_ENDED',
  EVENT_NO_ANSWER: 'EVENT_NO_ANSWER',
} as const;

export type _quidditch_master_WatchDrainResponse_Event =
  | 'EVENT_UNSPECIFIED'
  | 0
  | 'EVENT_PROGRESS'
  | 1
  | 'EVENT_EMPTY'
  | 2
  | 'EVENT_ENDED'
  | 3
  | 'EVENT_NO_ANSWER'
  | 4

export type _quidditch_master_WatchDrainResponse_Event__Output = typeof _quidditch_master_WatchDrainResponse_Event[keyof typeof _quidditch_master_WatchDrainResponse_Event]

export interface WatchDrainResponse {
  'event'?: (_quidditch_master_WatchDrainResponse_Event);
  'progress'?: (_quidditch_master_DrainProgress | null);
  'text'?: (string);
}

export interface WatchDrainResponse__Output {
  'event': (_quidditch_master_WatchDrainResponse_Event__Output);
  'progress': (_quidditch_master_DrainProgress__Output | null);
  'text': (string);
}
