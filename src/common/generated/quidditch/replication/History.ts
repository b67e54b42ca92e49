// Original file: proto/replication.proto

import type { LogPoint as _quidditch_replication_LogPoint, LogPoint__Output as _quidditch_replication_LogPoint__Output } from '../../quidditch/replication/LogPoint.js';
import type { Run as _quidditch_replication_Run, Run__Output as _quidditch_replication_Run__Output } from '../../quidditch/replication/Run.js';

export interface History {
  'floor'?: (_quidditch_replication_LogPoint | null);
  'end'?: (_quidditch_replication_LogPoint | null);
  'runs'?: (_quidditch_replication_Run)[];
}

export interface History__Output {
  'floor': (_quidditch_replication_LogPoint__Output | null);
  'end': (_quidditch_replication_LogPoint__Output | null);
  'runs': (_quidditch_replication_Run__Output)[];
}
