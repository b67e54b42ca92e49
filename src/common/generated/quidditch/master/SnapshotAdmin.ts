// Original file: proto/snapshots.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { CleanUpRepositoryRequest as _quidditch_master_CleanUpRepositoryRequest, CleanUpRepositoryRequest__Output as _quidditch_master_CleanUpRepositoryRequest__Output } from '../../quidditch/master/CleanUpRepositoryRequest.js';
import type { CleanUpRepositoryResponse as _quidditch_master_CleanUpRepositoryResponse, CleanUpRepositoryResponse__Output as _quidditch_master_CleanUpRepositoryResponse__Output } from '../../quidditch/master/CleanUpRepositoryResponse.js';
import type { CreateSnapshotRequest as _quidditch_master_CreateSnapshotRequest, CreateSnapshotRequest__Output as _quidditch_master_CreateSnapshotRequest__Output } from '../../quidditch/master/CreateSnapshotRequest.js';
import type { CreateSnapshotResponse as _quidditch_master_CreateSnapshotResponse, CreateSnapshotResponse__Output as _quidditch_master_CreateSnapshotResponse__Output } from '../../quidditch/master/CreateSnapshotResponse.js';
import type { DeleteRepositoryRequest as _quidditch_master_DeleteRepositoryRequest, DeleteRepositoryRequest__Output as _quidditch_master_DeleteRepositoryRequest__Output } from '../../quidditch/master/DeleteRepositoryRequest.js';
import type { DeleteRepositoryResponse as _quidditch_master_DeleteRepositoryResponse, DeleteRepositoryResponse__Output as _quidditch_master_DeleteRepositoryResponse__Output } from '../../quidditch/master/DeleteRepositoryResponse.js';
import type { DeleteSnapshotPolicyRequest as _quidditch_master_DeleteSnapshotPolicyRequest, DeleteSnapshotPolicyRequest__Output as _quidditch_master_DeleteSnapshotPolicyRequest__Output } from '../../quidditch/master/DeleteSnapshotPolicyRequest.js';
import type { DeleteSnapshotsRequest as _quidditch_master_DeleteSnapshotsRequest, DeleteSnapshotsRequest__Output as _quidditch_master_DeleteSnapshotsRequest__Output } from '../../quidditch/master/DeleteSnapshotsRequest.js';
import type { DeleteSnapshotsResponse as _quidditch_master_DeleteSnapshotsResponse, DeleteSnapshotsResponse__Output as _quidditch_master_DeleteSnapshotsResponse__Output } from '../../quidditch/master/DeleteSnapshotsResponse.js';
import type { EnableSnapshotPolicyRequest as _quidditch_master_EnableSnapshotPolicyRequest, EnableSnapshotPolicyRequest__Output as _quidditch_master_EnableSnapshotPolicyRequest__Output } from '../../quidditch/master/EnableSnapshotPolicyRequest.js';
import type { GetRestoreRequest as _quidditch_master_GetRestoreRequest, GetRestoreRequest__Output as _quidditch_master_GetRestoreRequest__Output } from '../../quidditch/master/GetRestoreRequest.js';
import type { GetRestoreResponse as _quidditch_master_GetRestoreResponse, GetRestoreResponse__Output as _quidditch_master_GetRestoreResponse__Output } from '../../quidditch/master/GetRestoreResponse.js';
import type { GetSnapshotTestRequest as _quidditch_master_GetSnapshotTestRequest, GetSnapshotTestRequest__Output as _quidditch_master_GetSnapshotTestRequest__Output } from '../../quidditch/master/GetSnapshotTestRequest.js';
import type { ListRepositoriesRequest as _quidditch_master_ListRepositoriesRequest, ListRepositoriesRequest__Output as _quidditch_master_ListRepositoriesRequest__Output } from '../../quidditch/master/ListRepositoriesRequest.js';
import type { ListRepositoriesResponse as _quidditch_master_ListRepositoriesResponse, ListRepositoriesResponse__Output as _quidditch_master_ListRepositoriesResponse__Output } from '../../quidditch/master/ListRepositoriesResponse.js';
import type { ListSnapshotPoliciesRequest as _quidditch_master_ListSnapshotPoliciesRequest, ListSnapshotPoliciesRequest__Output as _quidditch_master_ListSnapshotPoliciesRequest__Output } from '../../quidditch/master/ListSnapshotPoliciesRequest.js';
import type { ListSnapshotPoliciesResponse as _quidditch_master_ListSnapshotPoliciesResponse, ListSnapshotPoliciesResponse__Output as _quidditch_master_ListSnapshotPoliciesResponse__Output } from '../../quidditch/master/ListSnapshotPoliciesResponse.js';
import type { ListSnapshotsRequest as _quidditch_master_ListSnapshotsRequest, ListSnapshotsRequest__Output as _quidditch_master_ListSnapshotsRequest__Output } from '../../quidditch/master/ListSnapshotsRequest.js';
import type { ListSnapshotsResponse as _quidditch_master_ListSnapshotsResponse, ListSnapshotsResponse__Output as _quidditch_master_ListSnapshotsResponse__Output } from '../../quidditch/master/ListSnapshotsResponse.js';
import type { PutRepositoryRequest as _quidditch_master_PutRepositoryRequest, PutRepositoryRequest__Output as _quidditch_master_PutRepositoryRequest__Output } from '../../quidditch/master/PutRepositoryRequest.js';
import type { PutSnapshotPolicyRequest as _quidditch_master_PutSnapshotPolicyRequest, PutSnapshotPolicyRequest__Output as _quidditch_master_PutSnapshotPolicyRequest__Output } from '../../quidditch/master/PutSnapshotPolicyRequest.js';
import type { RestoreSnapshotRequest as _quidditch_master_RestoreSnapshotRequest, RestoreSnapshotRequest__Output as _quidditch_master_RestoreSnapshotRequest__Output } from '../../quidditch/master/RestoreSnapshotRequest.js';
import type { RestoreSnapshotResponse as _quidditch_master_RestoreSnapshotResponse, RestoreSnapshotResponse__Output as _quidditch_master_RestoreSnapshotResponse__Output } from '../../quidditch/master/RestoreSnapshotResponse.js';
import type { RestoreTestInfo as _quidditch_master_RestoreTestInfo, RestoreTestInfo__Output as _quidditch_master_RestoreTestInfo__Output } from '../../quidditch/master/RestoreTestInfo.js';
import type { SnapshotPolicyInfo as _quidditch_master_SnapshotPolicyInfo, SnapshotPolicyInfo__Output as _quidditch_master_SnapshotPolicyInfo__Output } from '../../quidditch/master/SnapshotPolicyInfo.js';
import type { TestSnapshotRequest as _quidditch_master_TestSnapshotRequest, TestSnapshotRequest__Output as _quidditch_master_TestSnapshotRequest__Output } from '../../quidditch/master/TestSnapshotRequest.js';
import type { VerifyRepositoryRequest as _quidditch_master_VerifyRepositoryRequest, VerifyRepositoryRequest__Output as _quidditch_master_VerifyRepositoryRequest__Output } from '../../quidditch/master/VerifyRepositoryRequest.js';
import type { VerifyRepositoryResponse as _quidditch_master_VerifyRepositoryResponse, VerifyRepositoryResponse__Output as _quidditch_master_VerifyRepositoryResponse__Output } from '../../quidditch/master/VerifyRepositoryResponse.js';

export interface SnapshotAdminClient extends grpc.Client {
  CleanUpRepository(argument: _quidditch_master_CleanUpRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CleanUpRepositoryResponse__Output>): grpc.ClientUnaryCall;
  CleanUpRepository(argument: _quidditch_master_CleanUpRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CleanUpRepositoryResponse__Output>): grpc.ClientUnaryCall;
  CleanUpRepository(argument: _quidditch_master_CleanUpRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CleanUpRepositoryResponse__Output>): grpc.ClientUnaryCall;
  CleanUpRepository(argument: _quidditch_master_CleanUpRepositoryRequest, callback: grpc.requestCallback<_quidditch_master_CleanUpRepositoryResponse__Output>): grpc.ClientUnaryCall;
  cleanUpRepository(argument: _quidditch_master_CleanUpRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CleanUpRepositoryResponse__Output>): grpc.ClientUnaryCall;
  cleanUpRepository(argument: _quidditch_master_CleanUpRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CleanUpRepositoryResponse__Output>): grpc.ClientUnaryCall;
  cleanUpRepository(argument: _quidditch_master_CleanUpRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CleanUpRepositoryResponse__Output>): grpc.ClientUnaryCall;
  cleanUpRepository(argument: _quidditch_master_CleanUpRepositoryRequest, callback: grpc.requestCallback<_quidditch_master_CleanUpRepositoryResponse__Output>): grpc.ClientUnaryCall;
  
  CreateSnapshot(argument: _quidditch_master_CreateSnapshotRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateSnapshotResponse__Output>): grpc.ClientUnaryCall;
  CreateSnapshot(argument: _quidditch_master_CreateSnapshotRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CreateSnapshotResponse__Output>): grpc.ClientUnaryCall;
  CreateSnapshot(argument: _quidditch_master_CreateSnapshotRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateSnapshotResponse__Output>): grpc.ClientUnaryCall;
  CreateSnapshot(argument: _quidditch_master_CreateSnapshotRequest, callback: grpc.requestCallback<_quidditch_master_CreateSnapshotResponse__Output>): grpc.ClientUnaryCall;
  createSnapshot(argument: _quidditch_master_CreateSnapshotRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateSnapshotResponse__Output>): grpc.ClientUnaryCall;
  createSnapshot(argument: _quidditch_master_CreateSnapshotRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CreateSnapshotResponse__Output>): grpc.ClientUnaryCall;
  createSnapshot(argument: _quidditch_master_CreateSnapshotRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateSnapshotResponse__Output>): grpc.ClientUnaryCall;
  createSnapshot(argument: _quidditch_master_CreateSnapshotRequest, callback: grpc.requestCallback<_quidditch_master_CreateSnapshotResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteRepository(argument: _quidditch_master_DeleteRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteRepositoryResponse__Output>): grpc.ClientUnaryCall;
  DeleteRepository(argument: _quidditch_master_DeleteRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_DeleteRepositoryResponse__Output>): grpc.ClientUnaryCall;
  DeleteRepository(argument: _quidditch_master_DeleteRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteRepositoryResponse__Output>): grpc.ClientUnaryCall;
  DeleteRepository(argument: _quidditch_master_DeleteRepositoryRequest, callback: grpc.requestCallback<_quidditch_master_DeleteRepositoryResponse__Output>): grpc.ClientUnaryCall;
  deleteRepository(argument: _quidditch_master_DeleteRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteRepositoryResponse__Output>): grpc.ClientUnaryCall;
  deleteRepository(argument: _quidditch_master_DeleteRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_DeleteRepositoryResponse__Output>): grpc.ClientUnaryCall;
  deleteRepository(argument: _quidditch_master_DeleteRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteRepositoryResponse__Output>): grpc.ClientUnaryCall;
  deleteRepository(argument: _quidditch_master_DeleteRepositoryRequest, callback: grpc.requestCallback<_quidditch_master_DeleteRepositoryResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteSnapshotPolicy(argument: _quidditch_master_DeleteSnapshotPolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  DeleteSnapshotPolicy(argument: _quidditch_master_DeleteSnapshotPolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  DeleteSnapshotPolicy(argument: _quidditch_master_DeleteSnapshotPolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  DeleteSnapshotPolicy(argument: _quidditch_master_DeleteSnapshotPolicyRequest, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  deleteSnapshotPolicy(argument: _quidditch_master_DeleteSnapshotPolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  deleteSnapshotPolicy(argument: _quidditch_master_DeleteSnapshotPolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  deleteSnapshotPolicy(argument: _quidditch_master_DeleteSnapshotPolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  deleteSnapshotPolicy(argument: _quidditch_master_DeleteSnapshotPolicyRequest, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  
  DeleteSnapshots(argument: _quidditch_master_DeleteSnapshotsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  DeleteSnapshots(argument: _quidditch_master_DeleteSnapshotsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_DeleteSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  DeleteSnapshots(argument: _quidditch_master_DeleteSnapshotsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  DeleteSnapshots(argument: _quidditch_master_DeleteSnapshotsRequest, callback: grpc.requestCallback<_quidditch_master_DeleteSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  deleteSnapshots(argument: _quidditch_master_DeleteSnapshotsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  deleteSnapshots(argument: _quidditch_master_DeleteSnapshotsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_DeleteSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  deleteSnapshots(argument: _quidditch_master_DeleteSnapshotsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  deleteSnapshots(argument: _quidditch_master_DeleteSnapshotsRequest, callback: grpc.requestCallback<_quidditch_master_DeleteSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  
  EnableSnapshotPolicy(argument: _quidditch_master_EnableSnapshotPolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  EnableSnapshotPolicy(argument: _quidditch_master_EnableSnapshotPolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  EnableSnapshotPolicy(argument: _quidditch_master_EnableSnapshotPolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  EnableSnapshotPolicy(argument: _quidditch_master_EnableSnapshotPolicyRequest, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  enableSnapshotPolicy(argument: _quidditch_master_EnableSnapshotPolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  enableSnapshotPolicy(argument: _quidditch_master_EnableSnapshotPolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  enableSnapshotPolicy(argument: _quidditch_master_EnableSnapshotPolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  enableSnapshotPolicy(argument: _quidditch_master_EnableSnapshotPolicyRequest, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  
  GetRestore(argument: _quidditch_master_GetRestoreRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetRestoreResponse__Output>): grpc.ClientUnaryCall;
  GetRestore(argument: _quidditch_master_GetRestoreRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_GetRestoreResponse__Output>): grpc.ClientUnaryCall;
  GetRestore(argument: _quidditch_master_GetRestoreRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetRestoreResponse__Output>): grpc.ClientUnaryCall;
  GetRestore(argument: _quidditch_master_GetRestoreRequest, callback: grpc.requestCallback<_quidditch_master_GetRestoreResponse__Output>): grpc.ClientUnaryCall;
  getRestore(argument: _quidditch_master_GetRestoreRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetRestoreResponse__Output>): grpc.ClientUnaryCall;
  getRestore(argument: _quidditch_master_GetRestoreRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_GetRestoreResponse__Output>): grpc.ClientUnaryCall;
  getRestore(argument: _quidditch_master_GetRestoreRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetRestoreResponse__Output>): grpc.ClientUnaryCall;
  getRestore(argument: _quidditch_master_GetRestoreRequest, callback: grpc.requestCallback<_quidditch_master_GetRestoreResponse__Output>): grpc.ClientUnaryCall;
  
  GetSnapshotTest(argument: _quidditch_master_GetSnapshotTestRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  GetSnapshotTest(argument: _quidditch_master_GetSnapshotTestRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  GetSnapshotTest(argument: _quidditch_master_GetSnapshotTestRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  GetSnapshotTest(argument: _quidditch_master_GetSnapshotTestRequest, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  getSnapshotTest(argument: _quidditch_master_GetSnapshotTestRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  getSnapshotTest(argument: _quidditch_master_GetSnapshotTestRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  getSnapshotTest(argument: _quidditch_master_GetSnapshotTestRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  getSnapshotTest(argument: _quidditch_master_GetSnapshotTestRequest, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  
  ListRepositories(argument: _quidditch_master_ListRepositoriesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListRepositoriesResponse__Output>): grpc.ClientUnaryCall;
  ListRepositories(argument: _quidditch_master_ListRepositoriesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListRepositoriesResponse__Output>): grpc.ClientUnaryCall;
  ListRepositories(argument: _quidditch_master_ListRepositoriesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListRepositoriesResponse__Output>): grpc.ClientUnaryCall;
  ListRepositories(argument: _quidditch_master_ListRepositoriesRequest, callback: grpc.requestCallback<_quidditch_master_ListRepositoriesResponse__Output>): grpc.ClientUnaryCall;
  listRepositories(argument: _quidditch_master_ListRepositoriesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListRepositoriesResponse__Output>): grpc.ClientUnaryCall;
  listRepositories(argument: _quidditch_master_ListRepositoriesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListRepositoriesResponse__Output>): grpc.ClientUnaryCall;
  listRepositories(argument: _quidditch_master_ListRepositoriesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListRepositoriesResponse__Output>): grpc.ClientUnaryCall;
  listRepositories(argument: _quidditch_master_ListRepositoriesRequest, callback: grpc.requestCallback<_quidditch_master_ListRepositoriesResponse__Output>): grpc.ClientUnaryCall;
  
  ListSnapshotPolicies(argument: _quidditch_master_ListSnapshotPoliciesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSnapshotPoliciesResponse__Output>): grpc.ClientUnaryCall;
  ListSnapshotPolicies(argument: _quidditch_master_ListSnapshotPoliciesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListSnapshotPoliciesResponse__Output>): grpc.ClientUnaryCall;
  ListSnapshotPolicies(argument: _quidditch_master_ListSnapshotPoliciesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSnapshotPoliciesResponse__Output>): grpc.ClientUnaryCall;
  ListSnapshotPolicies(argument: _quidditch_master_ListSnapshotPoliciesRequest, callback: grpc.requestCallback<_quidditch_master_ListSnapshotPoliciesResponse__Output>): grpc.ClientUnaryCall;
  listSnapshotPolicies(argument: _quidditch_master_ListSnapshotPoliciesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSnapshotPoliciesResponse__Output>): grpc.ClientUnaryCall;
  listSnapshotPolicies(argument: _quidditch_master_ListSnapshotPoliciesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListSnapshotPoliciesResponse__Output>): grpc.ClientUnaryCall;
  listSnapshotPolicies(argument: _quidditch_master_ListSnapshotPoliciesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSnapshotPoliciesResponse__Output>): grpc.ClientUnaryCall;
  listSnapshotPolicies(argument: _quidditch_master_ListSnapshotPoliciesRequest, callback: grpc.requestCallback<_quidditch_master_ListSnapshotPoliciesResponse__Output>): grpc.ClientUnaryCall;
  
  ListSnapshots(argument: _quidditch_master_ListSnapshotsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  ListSnapshots(argument: _quidditch_master_ListSnapshotsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  ListSnapshots(argument: _quidditch_master_ListSnapshotsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  ListSnapshots(argument: _quidditch_master_ListSnapshotsRequest, callback: grpc.requestCallback<_quidditch_master_ListSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  listSnapshots(argument: _quidditch_master_ListSnapshotsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  listSnapshots(argument: _quidditch_master_ListSnapshotsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  listSnapshots(argument: _quidditch_master_ListSnapshotsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  listSnapshots(argument: _quidditch_master_ListSnapshotsRequest, callback: grpc.requestCallback<_quidditch_master_ListSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  
  PutRepository(argument: _quidditch_master_PutRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  PutRepository(argument: _quidditch_master_PutRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  PutRepository(argument: _quidditch_master_PutRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  PutRepository(argument: _quidditch_master_PutRepositoryRequest, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  putRepository(argument: _quidditch_master_PutRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  putRepository(argument: _quidditch_master_PutRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  putRepository(argument: _quidditch_master_PutRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  putRepository(argument: _quidditch_master_PutRepositoryRequest, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  
  PutSnapshotPolicy(argument: _quidditch_master_PutSnapshotPolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  PutSnapshotPolicy(argument: _quidditch_master_PutSnapshotPolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  PutSnapshotPolicy(argument: _quidditch_master_PutSnapshotPolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  PutSnapshotPolicy(argument: _quidditch_master_PutSnapshotPolicyRequest, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  putSnapshotPolicy(argument: _quidditch_master_PutSnapshotPolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  putSnapshotPolicy(argument: _quidditch_master_PutSnapshotPolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  putSnapshotPolicy(argument: _quidditch_master_PutSnapshotPolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  putSnapshotPolicy(argument: _quidditch_master_PutSnapshotPolicyRequest, callback: grpc.requestCallback<_quidditch_master_SnapshotPolicyInfo__Output>): grpc.ClientUnaryCall;
  
  RestoreSnapshot(argument: _quidditch_master_RestoreSnapshotRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreSnapshotResponse__Output>): grpc.ClientUnaryCall;
  RestoreSnapshot(argument: _quidditch_master_RestoreSnapshotRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RestoreSnapshotResponse__Output>): grpc.ClientUnaryCall;
  RestoreSnapshot(argument: _quidditch_master_RestoreSnapshotRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreSnapshotResponse__Output>): grpc.ClientUnaryCall;
  RestoreSnapshot(argument: _quidditch_master_RestoreSnapshotRequest, callback: grpc.requestCallback<_quidditch_master_RestoreSnapshotResponse__Output>): grpc.ClientUnaryCall;
  restoreSnapshot(argument: _quidditch_master_RestoreSnapshotRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreSnapshotResponse__Output>): grpc.ClientUnaryCall;
  restoreSnapshot(argument: _quidditch_master_RestoreSnapshotRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RestoreSnapshotResponse__Output>): grpc.ClientUnaryCall;
  restoreSnapshot(argument: _quidditch_master_RestoreSnapshotRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreSnapshotResponse__Output>): grpc.ClientUnaryCall;
  restoreSnapshot(argument: _quidditch_master_RestoreSnapshotRequest, callback: grpc.requestCallback<_quidditch_master_RestoreSnapshotResponse__Output>): grpc.ClientUnaryCall;
  
  TestSnapshot(argument: _quidditch_master_TestSnapshotRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  TestSnapshot(argument: _quidditch_master_TestSnapshotRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  TestSnapshot(argument: _quidditch_master_TestSnapshotRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  TestSnapshot(argument: _quidditch_master_TestSnapshotRequest, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  testSnapshot(argument: _quidditch_master_TestSnapshotRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  testSnapshot(argument: _quidditch_master_TestSnapshotRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  testSnapshot(argument: _quidditch_master_TestSnapshotRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  testSnapshot(argument: _quidditch_master_TestSnapshotRequest, callback: grpc.requestCallback<_quidditch_master_RestoreTestInfo__Output>): grpc.ClientUnaryCall;
  
  VerifyRepository(argument: _quidditch_master_VerifyRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  VerifyRepository(argument: _quidditch_master_VerifyRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  VerifyRepository(argument: _quidditch_master_VerifyRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  VerifyRepository(argument: _quidditch_master_VerifyRepositoryRequest, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  verifyRepository(argument: _quidditch_master_VerifyRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  verifyRepository(argument: _quidditch_master_VerifyRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  verifyRepository(argument: _quidditch_master_VerifyRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  verifyRepository(argument: _quidditch_master_VerifyRepositoryRequest, callback: grpc.requestCallback<_quidditch_master_VerifyRepositoryResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface SnapshotAdminHandlers extends grpc.UntypedServiceImplementation {
  CleanUpRepository: grpc.handleUnaryCall<_quidditch_master_CleanUpRepositoryRequest__Output, _quidditch_master_CleanUpRepositoryResponse>;
  
  CreateSnapshot: grpc.handleUnaryCall<_quidditch_master_CreateSnapshotRequest__Output, _quidditch_master_CreateSnapshotResponse>;
  
  DeleteRepository: grpc.handleUnaryCall<_quidditch_master_DeleteRepositoryRequest__Output, _quidditch_master_DeleteRepositoryResponse>;
  
  DeleteSnapshotPolicy: grpc.handleUnaryCall<_quidditch_master_DeleteSnapshotPolicyRequest__Output, _quidditch_master_SnapshotPolicyInfo>;
  
  DeleteSnapshots: grpc.handleUnaryCall<_quidditch_master_DeleteSnapshotsRequest__Output, _quidditch_master_DeleteSnapshotsResponse>;
  
  EnableSnapshotPolicy: grpc.handleUnaryCall<_quidditch_master_EnableSnapshotPolicyRequest__Output, _quidditch_master_SnapshotPolicyInfo>;
  
  GetRestore: grpc.handleUnaryCall<_quidditch_master_GetRestoreRequest__Output, _quidditch_master_GetRestoreResponse>;
  
  GetSnapshotTest: grpc.handleUnaryCall<_quidditch_master_GetSnapshotTestRequest__Output, _quidditch_master_RestoreTestInfo>;
  
  ListRepositories: grpc.handleUnaryCall<_quidditch_master_ListRepositoriesRequest__Output, _quidditch_master_ListRepositoriesResponse>;
  
  ListSnapshotPolicies: grpc.handleUnaryCall<_quidditch_master_ListSnapshotPoliciesRequest__Output, _quidditch_master_ListSnapshotPoliciesResponse>;
  
  ListSnapshots: grpc.handleUnaryCall<_quidditch_master_ListSnapshotsRequest__Output, _quidditch_master_ListSnapshotsResponse>;
  
  PutRepository: grpc.handleUnaryCall<_quidditch_master_PutRepositoryRequest__Output, _quidditch_master_VerifyRepositoryResponse>;
  
  PutSnapshotPolicy: grpc.handleUnaryCall<_quidditch_master_PutSnapshotPolicyRequest__Output, _quidditch_master_SnapshotPolicyInfo>;
  
  RestoreSnapshot: grpc.handleUnaryCall<_quidditch_master_RestoreSnapshotRequest__Output, _quidditch_master_RestoreSnapshotResponse>;
  
  TestSnapshot: grpc.handleUnaryCall<_quidditch_master_TestSnapshotRequest__Output, _quidditch_master_RestoreTestInfo>;
  
  VerifyRepository: grpc.handleUnaryCall<_quidditch_master_VerifyRepositoryRequest__Output, _quidditch_master_VerifyRepositoryResponse>;
  
}

export interface SnapshotAdminDefinition extends grpc.ServiceDefinition {
  CleanUpRepository: MethodDefinition<_quidditch_master_CleanUpRepositoryRequest, _quidditch_master_CleanUpRepositoryResponse, _quidditch_master_CleanUpRepositoryRequest__Output, _quidditch_master_CleanUpRepositoryResponse__Output>
  CreateSnapshot: MethodDefinition<_quidditch_master_CreateSnapshotRequest, _quidditch_master_CreateSnapshotResponse, _quidditch_master_CreateSnapshotRequest__Output, _quidditch_master_CreateSnapshotResponse__Output>
  DeleteRepository: MethodDefinition<_quidditch_master_DeleteRepositoryRequest, _quidditch_master_DeleteRepositoryResponse, _quidditch_master_DeleteRepositoryRequest__Output, _quidditch_master_DeleteRepositoryResponse__Output>
  DeleteSnapshotPolicy: MethodDefinition<_quidditch_master_DeleteSnapshotPolicyRequest, _quidditch_master_SnapshotPolicyInfo, _quidditch_master_DeleteSnapshotPolicyRequest__Output, _quidditch_master_SnapshotPolicyInfo__Output>
  DeleteSnapshots: MethodDefinition<_quidditch_master_DeleteSnapshotsRequest, _quidditch_master_DeleteSnapshotsResponse, _quidditch_master_DeleteSnapshotsRequest__Output, _quidditch_master_DeleteSnapshotsResponse__Output>
  EnableSnapshotPolicy: MethodDefinition<_quidditch_master_EnableSnapshotPolicyRequest, _quidditch_master_SnapshotPolicyInfo, _quidditch_master_EnableSnapshotPolicyRequest__Output, _quidditch_master_SnapshotPolicyInfo__Output>
  GetRestore: MethodDefinition<_quidditch_master_GetRestoreRequest, _quidditch_master_GetRestoreResponse, _quidditch_master_GetRestoreRequest__Output, _quidditch_master_GetRestoreResponse__Output>
  GetSnapshotTest: MethodDefinition<_quidditch_master_GetSnapshotTestRequest, _quidditch_master_RestoreTestInfo, _quidditch_master_GetSnapshotTestRequest__Output, _quidditch_master_RestoreTestInfo__Output>
  ListRepositories: MethodDefinition<_quidditch_master_ListRepositoriesRequest, _quidditch_master_ListRepositoriesResponse, _quidditch_master_ListRepositoriesRequest__Output, _quidditch_master_ListRepositoriesResponse__Output>
  ListSnapshotPolicies: MethodDefinition<_quidditch_master_ListSnapshotPoliciesRequest, _quidditch_master_ListSnapshotPoliciesResponse, _quidditch_master_ListSnapshotPoliciesRequest__Output, _quidditch_master_ListSnapshotPoliciesResponse__Output>
  ListSnapshots: MethodDefinition<_quidditch_master_ListSnapshotsRequest, _quidditch_master_ListSnapshotsResponse, _quidditch_master_ListSnapshotsRequest__Output, _quidditch_master_ListSnapshotsResponse__Output>
  PutRepository: MethodDefinition<_quidditch_master_PutRepositoryRequest, _quidditch_master_VerifyRepositoryResponse, _quidditch_master_PutRepositoryRequest__Output, _quidditch_master_VerifyRepositoryResponse__Output>
  PutSnapshotPolicy: MethodDefinition<_quidditch_master_PutSnapshotPolicyRequest, _quidditch_master_SnapshotPolicyInfo, _quidditch_master_PutSnapshotPolicyRequest__Output, _quidditch_master_SnapshotPolicyInfo__Output>
  RestoreSnapshot: MethodDefinition<_quidditch_master_RestoreSnapshotRequest, _quidditch_master_RestoreSnapshotResponse, _quidditch_master_RestoreSnapshotRequest__Output, _quidditch_master_RestoreSnapshotResponse__Output>
  TestSnapshot: MethodDefinition<_quidditch_master_TestSnapshotRequest, _quidditch_master_RestoreTestInfo, _quidditch_master_TestSnapshotRequest__Output, _quidditch_master_RestoreTestInfo__Output>
  VerifyRepository: MethodDefinition<_quidditch_master_VerifyRepositoryRequest, _quidditch_master_VerifyRepositoryResponse, _quidditch_master_VerifyRepositoryRequest__Output, _quidditch_master_VerifyRepositoryResponse__Output>
}
