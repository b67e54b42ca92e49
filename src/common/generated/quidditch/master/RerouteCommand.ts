// Original file: proto/allocation.proto

import type { MoveCopyCommand as _quidditch_master_MoveCopyCommand, MoveCopyCommand__Output as _quidditch_master_MoveCopyCommand__Output } from '../../quidditch/master/MoveCopyCommand.js';
import type { CancelCopyCommand as _quidditch_master_CancelCopyCommand, CancelCopyCommand__Output as _quidditch_master_CancelCopyCommand__Output } from '../../quidditch/master/CancelCopyCommand.js';
import type { AllocateReplicaCommand as _quidditch_master_AllocateReplicaCommand, AllocateReplicaCommand__Output as _quidditch_master_AllocateReplicaCommand__Output } from '../../quidditch/master/AllocateReplicaCommand.js';
import type { AllocatePrimaryCommand as _quidditch_master_AllocatePrimaryCommand, AllocatePrimaryCommand__Output as _quidditch_master_AllocatePrimaryCommand__Output } from '../../quidditch/master/AllocatePrimaryCommand.js';
import type { SwapPrimaryCommand as _quidditch_master_SwapPrimaryCommand, SwapPrimaryCommand__Output as _quidditch_master_SwapPrimaryCommand__Output } from '../../quidditch/master/SwapPrimaryCommand.js';

export interface RerouteCommand {
  'move'?: (_quidditch_master_MoveCopyCommand | null);
  'cancel'?: (_quidditch_master_CancelCopyCommand | null);
  'allocate_replica'?: (_quidditch_master_AllocateReplicaCommand | null);
  'allocate_stale_primary'?: (_quidditch_master_AllocatePrimaryCommand | null);
  'allocate_empty_primary'?: (_quidditch_master_AllocatePrimaryCommand | null);
  'swap_primary'?: (_quidditch_master_SwapPrimaryCommand | null);
  'command'?: "move"|"cancel"|"allocate_replica"|"allocate_stale_primary"|"allocate_empty_primary"|"swap_primary";
}

export interface RerouteCommand__Output {
  'move'?: (_quidditch_master_MoveCopyCommand__Output | null);
  'cancel'?: (_quidditch_master_CancelCopyCommand__Output | null);
  'allocate_replica'?: (_quidditch_master_AllocateReplicaCommand__Output | null);
  'allocate_stale_primary'?: (_quidditch_master_AllocatePrimaryCommand__Output | null);
  'allocate_empty_primary'?: (_quidditch_master_AllocatePrimaryCommand__Output | null);
  'swap_primary'?: (_quidditch_master_SwapPrimaryCommand__Output | null);
  'command'?: "move"|"cancel"|"allocate_replica"|"allocate_stale_primary"|"allocate_empty_primary"|"swap_primary";
}
