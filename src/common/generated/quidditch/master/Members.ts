// Original file: proto/admin.proto

import type { Member as _quidditch_master_Member, Member__Output as _quidditch_master_Member__Output } from '../../quidditch/master/Member.js';
import type { ControlPlane as _quidditch_master_ControlPlane, ControlPlane__Output as _quidditch_master_ControlPlane__Output } from '../../quidditch/master/ControlPlane.js';
import type { Long } from '@grpc/proto-loader';

export interface Members {
  'cluster_uuid'?: (string);
  'epoch'?: (number | string | Long);
  'members'?: (_quidditch_master_Member)[];
  'is_joint'?: (boolean);
  'removed'?: (number | string | Long)[];
  'seen_by'?: (string);
  'control_plane'?: (_quidditch_master_ControlPlane);
  'automatic_changes'?: (string)[];
  'log_cluster_uuid'?: (string);
  '_log_cluster_uuid'?: "log_cluster_uuid";
}

export interface Members__Output {
  'cluster_uuid': (string);
  'epoch': (number);
  'members': (_quidditch_master_Member__Output)[];
  'is_joint': (boolean);
  'removed': (number)[];
  'seen_by': (string);
  'control_plane': (_quidditch_master_ControlPlane__Output);
  'automatic_changes': (string)[];
  'log_cluster_uuid'?: (string);
  '_log_cluster_uuid'?: "log_cluster_uuid";
}
