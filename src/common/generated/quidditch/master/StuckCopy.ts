// Original file: proto/allocation.proto

import type { LeavingCopy as _quidditch_master_LeavingCopy, LeavingCopy__Output as _quidditch_master_LeavingCopy__Output } from '../../quidditch/master/LeavingCopy.js';
import type { AllocationDecision as _quidditch_master_AllocationDecision, AllocationDecision__Output as _quidditch_master_AllocationDecision__Output } from '../../quidditch/master/AllocationDecision.js';
import type { AllocationAdvice as _quidditch_master_AllocationAdvice, AllocationAdvice__Output as _quidditch_master_AllocationAdvice__Output } from '../../quidditch/master/AllocationAdvice.js';

export interface StuckCopy {
  'copy'?: (_quidditch_master_LeavingCopy | null);
  'decision'?: (_quidditch_master_AllocationDecision | null);
  'advice'?: (_quidditch_master_AllocationAdvice | null);
}

export interface StuckCopy__Output {
  'copy': (_quidditch_master_LeavingCopy__Output | null);
  'decision': (_quidditch_master_AllocationDecision__Output | null);
  'advice': (_quidditch_master_AllocationAdvice__Output | null);
}
