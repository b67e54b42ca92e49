// Original file: proto/allocation.proto

import type { NodeIntent as _quidditch_master_NodeIntent, NodeIntent__Output as _quidditch_master_NodeIntent__Output } from '../../quidditch/master/NodeIntent.js';
import type { DrainProgress as _quidditch_master_DrainProgress, DrainProgress__Output as _quidditch_master_DrainProgress__Output } from '../../quidditch/master/DrainProgress.js';

export interface NodeIntentStatus {
  'intent'?: (_quidditch_master_NodeIntent | null);
  'is_registered'?: (boolean);
  'progress'?: (_quidditch_master_DrainProgress | null);
}

export interface NodeIntentStatus__Output {
  'intent': (_quidditch_master_NodeIntent__Output | null);
  'is_registered': (boolean);
  'progress': (_quidditch_master_DrainProgress__Output | null);
}
