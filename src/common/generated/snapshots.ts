import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { CleanUpRepositoryRequest as _quidditch_master_CleanUpRepositoryRequest, CleanUpRepositoryRequest__Output as _quidditch_master_CleanUpRepositoryRequest__Output } from './quidditch/master/CleanUpRepositoryRequest.js';
import type { CleanUpRepositoryResponse as _quidditch_master_CleanUpRepositoryResponse, CleanUpRepositoryResponse__Output as _quidditch_master_CleanUpRepositoryResponse__Output } from './quidditch/master/CleanUpRepositoryResponse.js';
import type { CreateSnapshotRequest as _quidditch_master_CreateSnapshotRequest, CreateSnapshotRequest__Output as _quidditch_master_CreateSnapshotRequest__Output } from './quidditch/master/CreateSnapshotRequest.js';
import type { CreateSnapshotResponse as _quidditch_master_CreateSnapshotResponse, CreateSnapshotResponse__Output as _quidditch_master_CreateSnapshotResponse__Output } from './quidditch/master/CreateSnapshotResponse.js';
import type { CronSchedule as _quidditch_master_CronSchedule, CronSchedule__Output as _quidditch_master_CronSchedule__Output } from './quidditch/master/CronSchedule.js';
import type { DeleteRepositoryRequest as _quidditch_master_DeleteRepositoryRequest, DeleteRepositoryRequest__Output as _quidditch_master_DeleteRepositoryRequest__Output } from './quidditch/master/DeleteRepositoryRequest.js';
import type { DeleteRepositoryResponse as _quidditch_master_DeleteRepositoryResponse, DeleteRepositoryResponse__Output as _quidditch_master_DeleteRepositoryResponse__Output } from './quidditch/master/DeleteRepositoryResponse.js';
import type { DeleteSnapshotPolicyRequest as _quidditch_master_DeleteSnapshotPolicyRequest, DeleteSnapshotPolicyRequest__Output as _quidditch_master_DeleteSnapshotPolicyRequest__Output } from './quidditch/master/DeleteSnapshotPolicyRequest.js';
import type { DeleteSnapshotsRequest as _quidditch_master_DeleteSnapshotsRequest, DeleteSnapshotsRequest__Output as _quidditch_master_DeleteSnapshotsRequest__Output } from './quidditch/master/DeleteSnapshotsRequest.js';
import type { DeleteSnapshotsResponse as _quidditch_master_DeleteSnapshotsResponse, DeleteSnapshotsResponse__Output as _quidditch_master_DeleteSnapshotsResponse__Output } from './quidditch/master/DeleteSnapshotsResponse.js';
import type { EnableSnapshotPolicyRequest as _quidditch_master_EnableSnapshotPolicyRequest, EnableSnapshotPolicyRequest__Output as _quidditch_master_EnableSnapshotPolicyRequest__Output } from './quidditch/master/EnableSnapshotPolicyRequest.js';
import type { GetRestoreRequest as _quidditch_master_GetRestoreRequest, GetRestoreRequest__Output as _quidditch_master_GetRestoreRequest__Output } from './quidditch/master/GetRestoreRequest.js';
import type { GetRestoreResponse as _quidditch_master_GetRestoreResponse, GetRestoreResponse__Output as _quidditch_master_GetRestoreResponse__Output } from './quidditch/master/GetRestoreResponse.js';
import type { GetSnapshotTestRequest as _quidditch_master_GetSnapshotTestRequest, GetSnapshotTestRequest__Output as _quidditch_master_GetSnapshotTestRequest__Output } from './quidditch/master/GetSnapshotTestRequest.js';
import type { ListRepositoriesRequest as _quidditch_master_ListRepositoriesRequest, ListRepositoriesRequest__Output as _quidditch_master_ListRepositoriesRequest__Output } from './quidditch/master/ListRepositoriesRequest.js';
import type { ListRepositoriesResponse as _quidditch_master_ListRepositoriesResponse, ListRepositoriesResponse__Output as _quidditch_master_ListRepositoriesResponse__Output } from './quidditch/master/ListRepositoriesResponse.js';
import type { ListSnapshotPoliciesRequest as _quidditch_master_ListSnapshotPoliciesRequest, ListSnapshotPoliciesRequest__Output as _quidditch_master_ListSnapshotPoliciesRequest__Output } from './quidditch/master/ListSnapshotPoliciesRequest.js';
import type { ListSnapshotPoliciesResponse as _quidditch_master_ListSnapshotPoliciesResponse, ListSnapshotPoliciesResponse__Output as _quidditch_master_ListSnapshotPoliciesResponse__Output } from './quidditch/master/ListSnapshotPoliciesResponse.js';
import type { ListSnapshotsRequest as _quidditch_master_ListSnapshotsRequest, ListSnapshotsRequest__Output as _quidditch_master_ListSnapshotsRequest__Output } from './quidditch/master/ListSnapshotsRequest.js';
import type { ListSnapshotsResponse as _quidditch_master_ListSnapshotsResponse, ListSnapshotsResponse__Output as _quidditch_master_ListSnapshotsResponse__Output } from './quidditch/master/ListSnapshotsResponse.js';
import type { PutRepositoryRequest as _quidditch_master_PutRepositoryRequest, PutRepositoryRequest__Output as _quidditch_master_PutRepositoryRequest__Output } from './quidditch/master/PutRepositoryRequest.js';
import type { PutSnapshotPolicyRequest as _quidditch_master_PutSnapshotPolicyRequest, PutSnapshotPolicyRequest__Output as _quidditch_master_PutSnapshotPolicyRequest__Output } from './quidditch/master/PutSnapshotPolicyRequest.js';
import type { RepositoryInfo as _quidditch_master_RepositoryInfo, RepositoryInfo__Output as _quidditch_master_RepositoryInfo__Output } from './quidditch/master/RepositoryInfo.js';
import type { RestoreSnapshotRequest as _quidditch_master_RestoreSnapshotRequest, RestoreSnapshotRequest__Output as _quidditch_master_RestoreSnapshotRequest__Output } from './quidditch/master/RestoreSnapshotRequest.js';
import type { RestoreSnapshotResponse as _quidditch_master_RestoreSnapshotResponse, RestoreSnapshotResponse__Output as _quidditch_master_RestoreSnapshotResponse__Output } from './quidditch/master/RestoreSnapshotResponse.js';
import type { RestoreTestInfo as _quidditch_master_RestoreTestInfo, RestoreTestInfo__Output as _quidditch_master_RestoreTestInfo__Output } from './quidditch/master/RestoreTestInfo.js';
import type { RestoredIndex as _quidditch_master_RestoredIndex, RestoredIndex__Output as _quidditch_master_RestoredIndex__Output } from './quidditch/master/RestoredIndex.js';
import type { SnapshotAdminClient as _quidditch_master_SnapshotAdminClient, SnapshotAdminDefinition as _quidditch_master_SnapshotAdminDefinition } from './quidditch/master/SnapshotAdmin.js';
import type { SnapshotContent as _quidditch_master_SnapshotContent, SnapshotContent__Output as _quidditch_master_SnapshotContent__Output } from './quidditch/master/SnapshotContent.js';
import type { SnapshotInfo as _quidditch_master_SnapshotInfo, SnapshotInfo__Output as _quidditch_master_SnapshotInfo__Output } from './quidditch/master/SnapshotInfo.js';
import type { SnapshotPolicyInfo as _quidditch_master_SnapshotPolicyInfo, SnapshotPolicyInfo__Output as _quidditch_master_SnapshotPolicyInfo__Output } from './quidditch/master/SnapshotPolicyInfo.js';
import type { SnapshotPolicyRun as _quidditch_master_SnapshotPolicyRun, SnapshotPolicyRun__Output as _quidditch_master_SnapshotPolicyRun__Output } from './quidditch/master/SnapshotPolicyRun.js';
import type { SnapshotPolicySpec as _quidditch_master_SnapshotPolicySpec, SnapshotPolicySpec__Output as _quidditch_master_SnapshotPolicySpec__Output } from './quidditch/master/SnapshotPolicySpec.js';
import type { SnapshotRetention as _quidditch_master_SnapshotRetention, SnapshotRetention__Output as _quidditch_master_SnapshotRetention__Output } from './quidditch/master/SnapshotRetention.js';
import type { SnapshotShardInfo as _quidditch_master_SnapshotShardInfo, SnapshotShardInfo__Output as _quidditch_master_SnapshotShardInfo__Output } from './quidditch/master/SnapshotShardInfo.js';
import type { TestSnapshotRequest as _quidditch_master_TestSnapshotRequest, TestSnapshotRequest__Output as _quidditch_master_TestSnapshotRequest__Output } from './quidditch/master/TestSnapshotRequest.js';
import type { VerifyRepositoryRequest as _quidditch_master_VerifyRepositoryRequest, VerifyRepositoryRequest__Output as _quidditch_master_VerifyRepositoryRequest__Output } from './quidditch/master/VerifyRepositoryRequest.js';
import type { VerifyRepositoryResponse as _quidditch_master_VerifyRepositoryResponse, VerifyRepositoryResponse__Output as _quidditch_master_VerifyRepositoryResponse__Output } from './quidditch/master/VerifyRepositoryResponse.js';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  quidditch: {
    master: {
      CleanUpRepositoryRequest: MessageTypeDefinition<_quidditch_master_CleanUpRepositoryRequest, _quidditch_master_CleanUpRepositoryRequest__Output>
      CleanUpRepositoryResponse: MessageTypeDefinition<_quidditch_master_CleanUpRepositoryResponse, _quidditch_master_CleanUpRepositoryResponse__Output>
      CreateSnapshotRequest: MessageTypeDefinition<_quidditch_master_CreateSnapshotRequest, _quidditch_master_CreateSnapshotRequest__Output>
      CreateSnapshotResponse: MessageTypeDefinition<_quidditch_master_CreateSnapshotResponse, _quidditch_master_CreateSnapshotResponse__Output>
      CronSchedule: MessageTypeDefinition<_quidditch_master_CronSchedule, _quidditch_master_CronSchedule__Output>
      DeleteRepositoryRequest: MessageTypeDefinition<_quidditch_master_DeleteRepositoryRequest, _quidditch_master_DeleteRepositoryRequest__Output>
      DeleteRepositoryResponse: MessageTypeDefinition<_quidditch_master_DeleteRepositoryResponse, _quidditch_master_DeleteRepositoryResponse__Output>
      DeleteSnapshotPolicyRequest: MessageTypeDefinition<_quidditch_master_DeleteSnapshotPolicyRequest, _quidditch_master_DeleteSnapshotPolicyRequest__Output>
      DeleteSnapshotsRequest: MessageTypeDefinition<_quidditch_master_DeleteSnapshotsRequest, _quidditch_master_DeleteSnapshotsRequest__Output>
      DeleteSnapshotsResponse: MessageTypeDefinition<_quidditch_master_DeleteSnapshotsResponse, _quidditch_master_DeleteSnapshotsResponse__Output>
      EnableSnapshotPolicyRequest: MessageTypeDefinition<_quidditch_master_EnableSnapshotPolicyRequest, _quidditch_master_EnableSnapshotPolicyRequest__Output>
      GetRestoreRequest: MessageTypeDefinition<_quidditch_master_GetRestoreRequest, _quidditch_master_GetRestoreRequest__Output>
      GetRestoreResponse: MessageTypeDefinition<_quidditch_master_GetRestoreResponse, _quidditch_master_GetRestoreResponse__Output>
      GetSnapshotTestRequest: MessageTypeDefinition<_quidditch_master_GetSnapshotTestRequest, _quidditch_master_GetSnapshotTestRequest__Output>
      ListRepositoriesRequest: MessageTypeDefinition<_quidditch_master_ListRepositoriesRequest, _quidditch_master_ListRepositoriesRequest__Output>
      ListRepositoriesResponse: MessageTypeDefinition<_quidditch_master_ListRepositoriesResponse, _quidditch_master_ListRepositoriesResponse__Output>
      ListSnapshotPoliciesRequest: MessageTypeDefinition<_quidditch_master_ListSnapshotPoliciesRequest, _quidditch_master_ListSnapshotPoliciesRequest__Output>
      ListSnapshotPoliciesResponse: MessageTypeDefinition<_quidditch_master_ListSnapshotPoliciesResponse, _quidditch_master_ListSnapshotPoliciesResponse__Output>
      ListSnapshotsRequest: MessageTypeDefinition<_quidditch_master_ListSnapshotsRequest, _quidditch_master_ListSnapshotsRequest__Output>
      ListSnapshotsResponse: MessageTypeDefinition<_quidditch_master_ListSnapshotsResponse, _quidditch_master_ListSnapshotsResponse__Output>
      PutRepositoryRequest: MessageTypeDefinition<_quidditch_master_PutRepositoryRequest, _quidditch_master_PutRepositoryRequest__Output>
      PutSnapshotPolicyRequest: MessageTypeDefinition<_quidditch_master_PutSnapshotPolicyRequest, _quidditch_master_PutSnapshotPolicyRequest__Output>
      RepositoryInfo: MessageTypeDefinition<_quidditch_master_RepositoryInfo, _quidditch_master_RepositoryInfo__Output>
      RestoreSnapshotRequest: MessageTypeDefinition<_quidditch_master_RestoreSnapshotRequest, _quidditch_master_RestoreSnapshotRequest__Output>
      RestoreSnapshotResponse: MessageTypeDefinition<_quidditch_master_RestoreSnapshotResponse, _quidditch_master_RestoreSnapshotResponse__Output>
      RestoreTestInfo: MessageTypeDefinition<_quidditch_master_RestoreTestInfo, _quidditch_master_RestoreTestInfo__Output>
      RestoredIndex: MessageTypeDefinition<_quidditch_master_RestoredIndex, _quidditch_master_RestoredIndex__Output>
      SnapshotAdmin: SubtypeConstructor<typeof grpc.Client, _quidditch_master_SnapshotAdminClient> & { service: _quidditch_master_SnapshotAdminDefinition }
      SnapshotContent: MessageTypeDefinition<_quidditch_master_SnapshotContent, _quidditch_master_SnapshotContent__Output>
      SnapshotInfo: MessageTypeDefinition<_quidditch_master_SnapshotInfo, _quidditch_master_SnapshotInfo__Output>
      SnapshotPolicyInfo: MessageTypeDefinition<_quidditch_master_SnapshotPolicyInfo, _quidditch_master_SnapshotPolicyInfo__Output>
      SnapshotPolicyRun: MessageTypeDefinition<_quidditch_master_SnapshotPolicyRun, _quidditch_master_SnapshotPolicyRun__Output>
      SnapshotPolicySpec: MessageTypeDefinition<_quidditch_master_SnapshotPolicySpec, _quidditch_master_SnapshotPolicySpec__Output>
      SnapshotRetention: MessageTypeDefinition<_quidditch_master_SnapshotRetention, _quidditch_master_SnapshotRetention__Output>
      SnapshotShardInfo: MessageTypeDefinition<_quidditch_master_SnapshotShardInfo, _quidditch_master_SnapshotShardInfo__Output>
      TestSnapshotRequest: MessageTypeDefinition<_quidditch_master_TestSnapshotRequest, _quidditch_master_TestSnapshotRequest__Output>
      VerifyRepositoryRequest: MessageTypeDefinition<_quidditch_master_VerifyRepositoryRequest, _quidditch_master_VerifyRepositoryRequest__Output>
      VerifyRepositoryResponse: MessageTypeDefinition<_quidditch_master_VerifyRepositoryResponse, _quidditch_master_VerifyRepositoryResponse__Output>
    }
  }
}

