// Original file: proto/admin.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AddMemberRequest as _quidditch_master_AddMemberRequest, AddMemberRequest__Output as _quidditch_master_AddMemberRequest__Output } from '../../quidditch/master/AddMemberRequest.js';
import type { AddMemberResponse as _quidditch_master_AddMemberResponse, AddMemberResponse__Output as _quidditch_master_AddMemberResponse__Output } from '../../quidditch/master/AddMemberResponse.js';
import type { CreateLimitedTokenRequest as _quidditch_master_CreateLimitedTokenRequest, CreateLimitedTokenRequest__Output as _quidditch_master_CreateLimitedTokenRequest__Output } from '../../quidditch/master/CreateLimitedTokenRequest.js';
import type { CreateTokenRequest as _quidditch_master_CreateTokenRequest, CreateTokenRequest__Output as _quidditch_master_CreateTokenRequest__Output } from '../../quidditch/master/CreateTokenRequest.js';
import type { CreateTokenResponse as _quidditch_master_CreateTokenResponse, CreateTokenResponse__Output as _quidditch_master_CreateTokenResponse__Output } from '../../quidditch/master/CreateTokenResponse.js';
import type { FinishUpgradeRequest as _quidditch_master_FinishUpgradeRequest, FinishUpgradeRequest__Output as _quidditch_master_FinishUpgradeRequest__Output } from '../../quidditch/master/FinishUpgradeRequest.js';
import type { FinishUpgradeResponse as _quidditch_master_FinishUpgradeResponse, FinishUpgradeResponse__Output as _quidditch_master_FinishUpgradeResponse__Output } from '../../quidditch/master/FinishUpgradeResponse.js';
import type { GetUpgradeRequest as _quidditch_master_GetUpgradeRequest, GetUpgradeRequest__Output as _quidditch_master_GetUpgradeRequest__Output } from '../../quidditch/master/GetUpgradeRequest.js';
import type { GetUpgradeResponse as _quidditch_master_GetUpgradeResponse, GetUpgradeResponse__Output as _quidditch_master_GetUpgradeResponse__Output } from '../../quidditch/master/GetUpgradeResponse.js';
import type { ListEventsRequest as _quidditch_master_ListEventsRequest, ListEventsRequest__Output as _quidditch_master_ListEventsRequest__Output } from '../../quidditch/master/ListEventsRequest.js';
import type { ListEventsResponse as _quidditch_master_ListEventsResponse, ListEventsResponse__Output as _quidditch_master_ListEventsResponse__Output } from '../../quidditch/master/ListEventsResponse.js';
import type { ListFindingsRequest as _quidditch_master_ListFindingsRequest, ListFindingsRequest__Output as _quidditch_master_ListFindingsRequest__Output } from '../../quidditch/master/ListFindingsRequest.js';
import type { ListFindingsResponse as _quidditch_master_ListFindingsResponse, ListFindingsResponse__Output as _quidditch_master_ListFindingsResponse__Output } from '../../quidditch/master/ListFindingsResponse.js';
import type { ListMembersRequest as _quidditch_master_ListMembersRequest, ListMembersRequest__Output as _quidditch_master_ListMembersRequest__Output } from '../../quidditch/master/ListMembersRequest.js';
import type { ListMembersResponse as _quidditch_master_ListMembersResponse, ListMembersResponse__Output as _quidditch_master_ListMembersResponse__Output } from '../../quidditch/master/ListMembersResponse.js';
import type { ListTokensRequest as _quidditch_master_ListTokensRequest, ListTokensRequest__Output as _quidditch_master_ListTokensRequest__Output } from '../../quidditch/master/ListTokensRequest.js';
import type { ListTokensResponse as _quidditch_master_ListTokensResponse, ListTokensResponse__Output as _quidditch_master_ListTokensResponse__Output } from '../../quidditch/master/ListTokensResponse.js';
import type { MoveClusterRequest as _quidditch_master_MoveClusterRequest, MoveClusterRequest__Output as _quidditch_master_MoveClusterRequest__Output } from '../../quidditch/master/MoveClusterRequest.js';
import type { MoveClusterResponse as _quidditch_master_MoveClusterResponse, MoveClusterResponse__Output as _quidditch_master_MoveClusterResponse__Output } from '../../quidditch/master/MoveClusterResponse.js';
import type { PromoteMemberRequest as _quidditch_master_PromoteMemberRequest, PromoteMemberRequest__Output as _quidditch_master_PromoteMemberRequest__Output } from '../../quidditch/master/PromoteMemberRequest.js';
import type { PromoteMemberResponse as _quidditch_master_PromoteMemberResponse, PromoteMemberResponse__Output as _quidditch_master_PromoteMemberResponse__Output } from '../../quidditch/master/PromoteMemberResponse.js';
import type { ReadBackupRequest as _quidditch_master_ReadBackupRequest, ReadBackupRequest__Output as _quidditch_master_ReadBackupRequest__Output } from '../../quidditch/master/ReadBackupRequest.js';
import type { ReadBackupResponse as _quidditch_master_ReadBackupResponse, ReadBackupResponse__Output as _quidditch_master_ReadBackupResponse__Output } from '../../quidditch/master/ReadBackupResponse.js';
import type { RemoveMemberRequest as _quidditch_master_RemoveMemberRequest, RemoveMemberRequest__Output as _quidditch_master_RemoveMemberRequest__Output } from '../../quidditch/master/RemoveMemberRequest.js';
import type { RemoveMemberResponse as _quidditch_master_RemoveMemberResponse, RemoveMemberResponse__Output as _quidditch_master_RemoveMemberResponse__Output } from '../../quidditch/master/RemoveMemberResponse.js';
import type { ReplaceMemberRequest as _quidditch_master_ReplaceMemberRequest, ReplaceMemberRequest__Output as _quidditch_master_ReplaceMemberRequest__Output } from '../../quidditch/master/ReplaceMemberRequest.js';
import type { ReplaceMemberResponse as _quidditch_master_ReplaceMemberResponse, ReplaceMemberResponse__Output as _quidditch_master_ReplaceMemberResponse__Output } from '../../quidditch/master/ReplaceMemberResponse.js';
import type { ReportBackupRequest as _quidditch_master_ReportBackupRequest, ReportBackupRequest__Output as _quidditch_master_ReportBackupRequest__Output } from '../../quidditch/master/ReportBackupRequest.js';
import type { ReportBackupResponse as _quidditch_master_ReportBackupResponse, ReportBackupResponse__Output as _quidditch_master_ReportBackupResponse__Output } from '../../quidditch/master/ReportBackupResponse.js';
import type { RevokeTokenRequest as _quidditch_master_RevokeTokenRequest, RevokeTokenRequest__Output as _quidditch_master_RevokeTokenRequest__Output } from '../../quidditch/master/RevokeTokenRequest.js';
import type { RevokeTokenResponse as _quidditch_master_RevokeTokenResponse, RevokeTokenResponse__Output as _quidditch_master_RevokeTokenResponse__Output } from '../../quidditch/master/RevokeTokenResponse.js';
import type { RewriteLogRequest as _quidditch_master_RewriteLogRequest, RewriteLogRequest__Output as _quidditch_master_RewriteLogRequest__Output } from '../../quidditch/master/RewriteLogRequest.js';
import type { RewriteLogResponse as _quidditch_master_RewriteLogResponse, RewriteLogResponse__Output as _quidditch_master_RewriteLogResponse__Output } from '../../quidditch/master/RewriteLogResponse.js';
import type { SetLogLevelRequest as _quidditch_master_SetLogLevelRequest, SetLogLevelRequest__Output as _quidditch_master_SetLogLevelRequest__Output } from '../../quidditch/master/SetLogLevelRequest.js';
import type { SetLogLevelResponse as _quidditch_master_SetLogLevelResponse, SetLogLevelResponse__Output as _quidditch_master_SetLogLevelResponse__Output } from '../../quidditch/master/SetLogLevelResponse.js';
import type { TransferLeadershipRequest as _quidditch_master_TransferLeadershipRequest, TransferLeadershipRequest__Output as _quidditch_master_TransferLeadershipRequest__Output } from '../../quidditch/master/TransferLeadershipRequest.js';
import type { TransferLeadershipResponse as _quidditch_master_TransferLeadershipResponse, TransferLeadershipResponse__Output as _quidditch_master_TransferLeadershipResponse__Output } from '../../quidditch/master/TransferLeadershipResponse.js';
import type { UpdateMemberRequest as _quidditch_master_UpdateMemberRequest, UpdateMemberRequest__Output as _quidditch_master_UpdateMemberRequest__Output } from '../../quidditch/master/UpdateMemberRequest.js';
import type { UpdateMemberResponse as _quidditch_master_UpdateMemberResponse, UpdateMemberResponse__Output as _quidditch_master_UpdateMemberResponse__Output } from '../../quidditch/master/UpdateMemberResponse.js';
import type { UpdateTokenRequest as _quidditch_master_UpdateTokenRequest, UpdateTokenRequest__Output as _quidditch_master_UpdateTokenRequest__Output } from '../../quidditch/master/UpdateTokenRequest.js';
import type { UpdateTokenResponse as _quidditch_master_UpdateTokenResponse, UpdateTokenResponse__Output as _quidditch_master_UpdateTokenResponse__Output } from '../../quidditch/master/UpdateTokenResponse.js';

export interface AdminServiceClient extends grpc.Client {
  AddMember(argument: _quidditch_master_AddMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AddMemberResponse__Output>): grpc.ClientUnaryCall;
  AddMember(argument: _quidditch_master_AddMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_AddMemberResponse__Output>): grpc.ClientUnaryCall;
  AddMember(argument: _quidditch_master_AddMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AddMemberResponse__Output>): grpc.ClientUnaryCall;
  AddMember(argument: _quidditch_master_AddMemberRequest, callback: grpc.requestCallback<_quidditch_master_AddMemberResponse__Output>): grpc.ClientUnaryCall;
  addMember(argument: _quidditch_master_AddMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AddMemberResponse__Output>): grpc.ClientUnaryCall;
  addMember(argument: _quidditch_master_AddMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_AddMemberResponse__Output>): grpc.ClientUnaryCall;
  addMember(argument: _quidditch_master_AddMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AddMemberResponse__Output>): grpc.ClientUnaryCall;
  addMember(argument: _quidditch_master_AddMemberRequest, callback: grpc.requestCallback<_quidditch_master_AddMemberResponse__Output>): grpc.ClientUnaryCall;
  
  CreateLimitedToken(argument: _quidditch_master_CreateLimitedTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateLimitedToken(argument: _quidditch_master_CreateLimitedTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateLimitedToken(argument: _quidditch_master_CreateLimitedTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateLimitedToken(argument: _quidditch_master_CreateLimitedTokenRequest, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createLimitedToken(argument: _quidditch_master_CreateLimitedTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createLimitedToken(argument: _quidditch_master_CreateLimitedTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createLimitedToken(argument: _quidditch_master_CreateLimitedTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createLimitedToken(argument: _quidditch_master_CreateLimitedTokenRequest, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  
  CreateToken(argument: _quidditch_master_CreateTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateToken(argument: _quidditch_master_CreateTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateToken(argument: _quidditch_master_CreateTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  CreateToken(argument: _quidditch_master_CreateTokenRequest, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createToken(argument: _quidditch_master_CreateTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createToken(argument: _quidditch_master_CreateTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createToken(argument: _quidditch_master_CreateTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  createToken(argument: _quidditch_master_CreateTokenRequest, callback: grpc.requestCallback<_quidditch_master_CreateTokenResponse__Output>): grpc.ClientUnaryCall;
  
  FinishUpgrade(argument: _quidditch_master_FinishUpgradeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_FinishUpgradeResponse__Output>): grpc.ClientUnaryCall;
  FinishUpgrade(argument: _quidditch_master_FinishUpgradeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_FinishUpgradeResponse__Output>): grpc.ClientUnaryCall;
  FinishUpgrade(argument: _quidditch_master_FinishUpgradeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_FinishUpgradeResponse__Output>): grpc.ClientUnaryCall;
  FinishUpgrade(argument: _quidditch_master_FinishUpgradeRequest, callback: grpc.requestCallback<_quidditch_master_FinishUpgradeResponse__Output>): grpc.ClientUnaryCall;
  finishUpgrade(argument: _quidditch_master_FinishUpgradeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_FinishUpgradeResponse__Output>): grpc.ClientUnaryCall;
  finishUpgrade(argument: _quidditch_master_FinishUpgradeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_FinishUpgradeResponse__Output>): grpc.ClientUnaryCall;
  finishUpgrade(argument: _quidditch_master_FinishUpgradeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_FinishUpgradeResponse__Output>): grpc.ClientUnaryCall;
  finishUpgrade(argument: _quidditch_master_FinishUpgradeRequest, callback: grpc.requestCallback<_quidditch_master_FinishUpgradeResponse__Output>): grpc.ClientUnaryCall;
  
  GetUpgrade(argument: _quidditch_master_GetUpgradeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetUpgradeResponse__Output>): grpc.ClientUnaryCall;
  GetUpgrade(argument: _quidditch_master_GetUpgradeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_GetUpgradeResponse__Output>): grpc.ClientUnaryCall;
  GetUpgrade(argument: _quidditch_master_GetUpgradeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetUpgradeResponse__Output>): grpc.ClientUnaryCall;
  GetUpgrade(argument: _quidditch_master_GetUpgradeRequest, callback: grpc.requestCallback<_quidditch_master_GetUpgradeResponse__Output>): grpc.ClientUnaryCall;
  getUpgrade(argument: _quidditch_master_GetUpgradeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetUpgradeResponse__Output>): grpc.ClientUnaryCall;
  getUpgrade(argument: _quidditch_master_GetUpgradeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_GetUpgradeResponse__Output>): grpc.ClientUnaryCall;
  getUpgrade(argument: _quidditch_master_GetUpgradeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetUpgradeResponse__Output>): grpc.ClientUnaryCall;
  getUpgrade(argument: _quidditch_master_GetUpgradeRequest, callback: grpc.requestCallback<_quidditch_master_GetUpgradeResponse__Output>): grpc.ClientUnaryCall;
  
  ListEvents(argument: _quidditch_master_ListEventsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListEventsResponse__Output>): grpc.ClientUnaryCall;
  ListEvents(argument: _quidditch_master_ListEventsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListEventsResponse__Output>): grpc.ClientUnaryCall;
  ListEvents(argument: _quidditch_master_ListEventsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListEventsResponse__Output>): grpc.ClientUnaryCall;
  ListEvents(argument: _quidditch_master_ListEventsRequest, callback: grpc.requestCallback<_quidditch_master_ListEventsResponse__Output>): grpc.ClientUnaryCall;
  listEvents(argument: _quidditch_master_ListEventsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListEventsResponse__Output>): grpc.ClientUnaryCall;
  listEvents(argument: _quidditch_master_ListEventsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListEventsResponse__Output>): grpc.ClientUnaryCall;
  listEvents(argument: _quidditch_master_ListEventsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListEventsResponse__Output>): grpc.ClientUnaryCall;
  listEvents(argument: _quidditch_master_ListEventsRequest, callback: grpc.requestCallback<_quidditch_master_ListEventsResponse__Output>): grpc.ClientUnaryCall;
  
  ListFindings(argument: _quidditch_master_ListFindingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListFindingsResponse__Output>): grpc.ClientUnaryCall;
  ListFindings(argument: _quidditch_master_ListFindingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListFindingsResponse__Output>): grpc.ClientUnaryCall;
  ListFindings(argument: _quidditch_master_ListFindingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListFindingsResponse__Output>): grpc.ClientUnaryCall;
  ListFindings(argument: _quidditch_master_ListFindingsRequest, callback: grpc.requestCallback<_quidditch_master_ListFindingsResponse__Output>): grpc.ClientUnaryCall;
  listFindings(argument: _quidditch_master_ListFindingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListFindingsResponse__Output>): grpc.ClientUnaryCall;
  listFindings(argument: _quidditch_master_ListFindingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListFindingsResponse__Output>): grpc.ClientUnaryCall;
  listFindings(argument: _quidditch_master_ListFindingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListFindingsResponse__Output>): grpc.ClientUnaryCall;
  listFindings(argument: _quidditch_master_ListFindingsRequest, callback: grpc.requestCallback<_quidditch_master_ListFindingsResponse__Output>): grpc.ClientUnaryCall;
  
  ListMembers(argument: _quidditch_master_ListMembersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListMembersResponse__Output>): grpc.ClientUnaryCall;
  ListMembers(argument: _quidditch_master_ListMembersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListMembersResponse__Output>): grpc.ClientUnaryCall;
  ListMembers(argument: _quidditch_master_ListMembersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListMembersResponse__Output>): grpc.ClientUnaryCall;
  ListMembers(argument: _quidditch_master_ListMembersRequest, callback: grpc.requestCallback<_quidditch_master_ListMembersResponse__Output>): grpc.ClientUnaryCall;
  listMembers(argument: _quidditch_master_ListMembersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListMembersResponse__Output>): grpc.ClientUnaryCall;
  listMembers(argument: _quidditch_master_ListMembersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListMembersResponse__Output>): grpc.ClientUnaryCall;
  listMembers(argument: _quidditch_master_ListMembersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListMembersResponse__Output>): grpc.ClientUnaryCall;
  listMembers(argument: _quidditch_master_ListMembersRequest, callback: grpc.requestCallback<_quidditch_master_ListMembersResponse__Output>): grpc.ClientUnaryCall;
  
  ListTokens(argument: _quidditch_master_ListTokensRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListTokensResponse__Output>): grpc.ClientUnaryCall;
  ListTokens(argument: _quidditch_master_ListTokensRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListTokensResponse__Output>): grpc.ClientUnaryCall;
  ListTokens(argument: _quidditch_master_ListTokensRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListTokensResponse__Output>): grpc.ClientUnaryCall;
  ListTokens(argument: _quidditch_master_ListTokensRequest, callback: grpc.requestCallback<_quidditch_master_ListTokensResponse__Output>): grpc.ClientUnaryCall;
  listTokens(argument: _quidditch_master_ListTokensRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListTokensResponse__Output>): grpc.ClientUnaryCall;
  listTokens(argument: _quidditch_master_ListTokensRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListTokensResponse__Output>): grpc.ClientUnaryCall;
  listTokens(argument: _quidditch_master_ListTokensRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListTokensResponse__Output>): grpc.ClientUnaryCall;
  listTokens(argument: _quidditch_master_ListTokensRequest, callback: grpc.requestCallback<_quidditch_master_ListTokensResponse__Output>): grpc.ClientUnaryCall;
  
  MoveCluster(argument: _quidditch_master_MoveClusterRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_MoveClusterResponse__Output>): grpc.ClientUnaryCall;
  MoveCluster(argument: _quidditch_master_MoveClusterRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_MoveClusterResponse__Output>): grpc.ClientUnaryCall;
  MoveCluster(argument: _quidditch_master_MoveClusterRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_MoveClusterResponse__Output>): grpc.ClientUnaryCall;
  MoveCluster(argument: _quidditch_master_MoveClusterRequest, callback: grpc.requestCallback<_quidditch_master_MoveClusterResponse__Output>): grpc.ClientUnaryCall;
  moveCluster(argument: _quidditch_master_MoveClusterRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_MoveClusterResponse__Output>): grpc.ClientUnaryCall;
  moveCluster(argument: _quidditch_master_MoveClusterRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_MoveClusterResponse__Output>): grpc.ClientUnaryCall;
  moveCluster(argument: _quidditch_master_MoveClusterRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_MoveClusterResponse__Output>): grpc.ClientUnaryCall;
  moveCluster(argument: _quidditch_master_MoveClusterRequest, callback: grpc.requestCallback<_quidditch_master_MoveClusterResponse__Output>): grpc.ClientUnaryCall;
  
  PromoteMember(argument: _quidditch_master_PromoteMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PromoteMemberResponse__Output>): grpc.ClientUnaryCall;
  PromoteMember(argument: _quidditch_master_PromoteMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_PromoteMemberResponse__Output>): grpc.ClientUnaryCall;
  PromoteMember(argument: _quidditch_master_PromoteMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PromoteMemberResponse__Output>): grpc.ClientUnaryCall;
  PromoteMember(argument: _quidditch_master_PromoteMemberRequest, callback: grpc.requestCallback<_quidditch_master_PromoteMemberResponse__Output>): grpc.ClientUnaryCall;
  promoteMember(argument: _quidditch_master_PromoteMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PromoteMemberResponse__Output>): grpc.ClientUnaryCall;
  promoteMember(argument: _quidditch_master_PromoteMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_PromoteMemberResponse__Output>): grpc.ClientUnaryCall;
  promoteMember(argument: _quidditch_master_PromoteMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PromoteMemberResponse__Output>): grpc.ClientUnaryCall;
  promoteMember(argument: _quidditch_master_PromoteMemberRequest, callback: grpc.requestCallback<_quidditch_master_PromoteMemberResponse__Output>): grpc.ClientUnaryCall;
  
  ReadBackup(argument: _quidditch_master_ReadBackupRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_quidditch_master_ReadBackupResponse__Output>;
  ReadBackup(argument: _quidditch_master_ReadBackupRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_quidditch_master_ReadBackupResponse__Output>;
  readBackup(argument: _quidditch_master_ReadBackupRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_quidditch_master_ReadBackupResponse__Output>;
  readBackup(argument: _quidditch_master_ReadBackupRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_quidditch_master_ReadBackupResponse__Output>;
  
  RemoveMember(argument: _quidditch_master_RemoveMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  RemoveMember(argument: _quidditch_master_RemoveMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  RemoveMember(argument: _quidditch_master_RemoveMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  RemoveMember(argument: _quidditch_master_RemoveMemberRequest, callback: grpc.requestCallback<_quidditch_master_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  removeMember(argument: _quidditch_master_RemoveMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  removeMember(argument: _quidditch_master_RemoveMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  removeMember(argument: _quidditch_master_RemoveMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  removeMember(argument: _quidditch_master_RemoveMemberRequest, callback: grpc.requestCallback<_quidditch_master_RemoveMemberResponse__Output>): grpc.ClientUnaryCall;
  
  ReplaceMember(argument: _quidditch_master_ReplaceMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ReplaceMemberResponse__Output>): grpc.ClientUnaryCall;
  ReplaceMember(argument: _quidditch_master_ReplaceMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ReplaceMemberResponse__Output>): grpc.ClientUnaryCall;
  ReplaceMember(argument: _quidditch_master_ReplaceMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ReplaceMemberResponse__Output>): grpc.ClientUnaryCall;
  ReplaceMember(argument: _quidditch_master_ReplaceMemberRequest, callback: grpc.requestCallback<_quidditch_master_ReplaceMemberResponse__Output>): grpc.ClientUnaryCall;
  replaceMember(argument: _quidditch_master_ReplaceMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ReplaceMemberResponse__Output>): grpc.ClientUnaryCall;
  replaceMember(argument: _quidditch_master_ReplaceMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ReplaceMemberResponse__Output>): grpc.ClientUnaryCall;
  replaceMember(argument: _quidditch_master_ReplaceMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ReplaceMemberResponse__Output>): grpc.ClientUnaryCall;
  replaceMember(argument: _quidditch_master_ReplaceMemberRequest, callback: grpc.requestCallback<_quidditch_master_ReplaceMemberResponse__Output>): grpc.ClientUnaryCall;
  
  ReportBackup(argument: _quidditch_master_ReportBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ReportBackupResponse__Output>): grpc.ClientUnaryCall;
  ReportBackup(argument: _quidditch_master_ReportBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ReportBackupResponse__Output>): grpc.ClientUnaryCall;
  ReportBackup(argument: _quidditch_master_ReportBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ReportBackupResponse__Output>): grpc.ClientUnaryCall;
  ReportBackup(argument: _quidditch_master_ReportBackupRequest, callback: grpc.requestCallback<_quidditch_master_ReportBackupResponse__Output>): grpc.ClientUnaryCall;
  reportBackup(argument: _quidditch_master_ReportBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ReportBackupResponse__Output>): grpc.ClientUnaryCall;
  reportBackup(argument: _quidditch_master_ReportBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ReportBackupResponse__Output>): grpc.ClientUnaryCall;
  reportBackup(argument: _quidditch_master_ReportBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ReportBackupResponse__Output>): grpc.ClientUnaryCall;
  reportBackup(argument: _quidditch_master_ReportBackupRequest, callback: grpc.requestCallback<_quidditch_master_ReportBackupResponse__Output>): grpc.ClientUnaryCall;
  
  RevokeToken(argument: _quidditch_master_RevokeTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RevokeTokenResponse__Output>): grpc.ClientUnaryCall;
  RevokeToken(argument: _quidditch_master_RevokeTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RevokeTokenResponse__Output>): grpc.ClientUnaryCall;
  RevokeToken(argument: _quidditch_master_RevokeTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RevokeTokenResponse__Output>): grpc.ClientUnaryCall;
  RevokeToken(argument: _quidditch_master_RevokeTokenRequest, callback: grpc.requestCallback<_quidditch_master_RevokeTokenResponse__Output>): grpc.ClientUnaryCall;
  revokeToken(argument: _quidditch_master_RevokeTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RevokeTokenResponse__Output>): grpc.ClientUnaryCall;
  revokeToken(argument: _quidditch_master_RevokeTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RevokeTokenResponse__Output>): grpc.ClientUnaryCall;
  revokeToken(argument: _quidditch_master_RevokeTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RevokeTokenResponse__Output>): grpc.ClientUnaryCall;
  revokeToken(argument: _quidditch_master_RevokeTokenRequest, callback: grpc.requestCallback<_quidditch_master_RevokeTokenResponse__Output>): grpc.ClientUnaryCall;
  
  RewriteLog(argument: _quidditch_master_RewriteLogRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RewriteLogResponse__Output>): grpc.ClientUnaryCall;
  RewriteLog(argument: _quidditch_master_RewriteLogRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RewriteLogResponse__Output>): grpc.ClientUnaryCall;
  RewriteLog(argument: _quidditch_master_RewriteLogRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RewriteLogResponse__Output>): grpc.ClientUnaryCall;
  RewriteLog(argument: _quidditch_master_RewriteLogRequest, callback: grpc.requestCallback<_quidditch_master_RewriteLogResponse__Output>): grpc.ClientUnaryCall;
  rewriteLog(argument: _quidditch_master_RewriteLogRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RewriteLogResponse__Output>): grpc.ClientUnaryCall;
  rewriteLog(argument: _quidditch_master_RewriteLogRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RewriteLogResponse__Output>): grpc.ClientUnaryCall;
  rewriteLog(argument: _quidditch_master_RewriteLogRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RewriteLogResponse__Output>): grpc.ClientUnaryCall;
  rewriteLog(argument: _quidditch_master_RewriteLogRequest, callback: grpc.requestCallback<_quidditch_master_RewriteLogResponse__Output>): grpc.ClientUnaryCall;
  
  SetLogLevel(argument: _quidditch_master_SetLogLevelRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SetLogLevelResponse__Output>): grpc.ClientUnaryCall;
  SetLogLevel(argument: _quidditch_master_SetLogLevelRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SetLogLevelResponse__Output>): grpc.ClientUnaryCall;
  SetLogLevel(argument: _quidditch_master_SetLogLevelRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SetLogLevelResponse__Output>): grpc.ClientUnaryCall;
  SetLogLevel(argument: _quidditch_master_SetLogLevelRequest, callback: grpc.requestCallback<_quidditch_master_SetLogLevelResponse__Output>): grpc.ClientUnaryCall;
  setLogLevel(argument: _quidditch_master_SetLogLevelRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SetLogLevelResponse__Output>): grpc.ClientUnaryCall;
  setLogLevel(argument: _quidditch_master_SetLogLevelRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SetLogLevelResponse__Output>): grpc.ClientUnaryCall;
  setLogLevel(argument: _quidditch_master_SetLogLevelRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SetLogLevelResponse__Output>): grpc.ClientUnaryCall;
  setLogLevel(argument: _quidditch_master_SetLogLevelRequest, callback: grpc.requestCallback<_quidditch_master_SetLogLevelResponse__Output>): grpc.ClientUnaryCall;
  
  TransferLeadership(argument: _quidditch_master_TransferLeadershipRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  TransferLeadership(argument: _quidditch_master_TransferLeadershipRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  TransferLeadership(argument: _quidditch_master_TransferLeadershipRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  TransferLeadership(argument: _quidditch_master_TransferLeadershipRequest, callback: grpc.requestCallback<_quidditch_master_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  transferLeadership(argument: _quidditch_master_TransferLeadershipRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  transferLeadership(argument: _quidditch_master_TransferLeadershipRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  transferLeadership(argument: _quidditch_master_TransferLeadershipRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  transferLeadership(argument: _quidditch_master_TransferLeadershipRequest, callback: grpc.requestCallback<_quidditch_master_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  
  UpdateMember(argument: _quidditch_master_UpdateMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateMemberResponse__Output>): grpc.ClientUnaryCall;
  UpdateMember(argument: _quidditch_master_UpdateMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateMemberResponse__Output>): grpc.ClientUnaryCall;
  UpdateMember(argument: _quidditch_master_UpdateMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateMemberResponse__Output>): grpc.ClientUnaryCall;
  UpdateMember(argument: _quidditch_master_UpdateMemberRequest, callback: grpc.requestCallback<_quidditch_master_UpdateMemberResponse__Output>): grpc.ClientUnaryCall;
  updateMember(argument: _quidditch_master_UpdateMemberRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateMemberResponse__Output>): grpc.ClientUnaryCall;
  updateMember(argument: _quidditch_master_UpdateMemberRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateMemberResponse__Output>): grpc.ClientUnaryCall;
  updateMember(argument: _quidditch_master_UpdateMemberRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateMemberResponse__Output>): grpc.ClientUnaryCall;
  updateMember(argument: _quidditch_master_UpdateMemberRequest, callback: grpc.requestCallback<_quidditch_master_UpdateMemberResponse__Output>): grpc.ClientUnaryCall;
  
  UpdateToken(argument: _quidditch_master_UpdateTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateTokenResponse__Output>): grpc.ClientUnaryCall;
  UpdateToken(argument: _quidditch_master_UpdateTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateTokenResponse__Output>): grpc.ClientUnaryCall;
  UpdateToken(argument: _quidditch_master_UpdateTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateTokenResponse__Output>): grpc.ClientUnaryCall;
  UpdateToken(argument: _quidditch_master_UpdateTokenRequest, callback: grpc.requestCallback<_quidditch_master_UpdateTokenResponse__Output>): grpc.ClientUnaryCall;
  updateToken(argument: _quidditch_master_UpdateTokenRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateTokenResponse__Output>): grpc.ClientUnaryCall;
  updateToken(argument: _quidditch_master_UpdateTokenRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateTokenResponse__Output>): grpc.ClientUnaryCall;
  updateToken(argument: _quidditch_master_UpdateTokenRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateTokenResponse__Output>): grpc.ClientUnaryCall;
  updateToken(argument: _quidditch_master_UpdateTokenRequest, callback: grpc.requestCallback<_quidditch_master_UpdateTokenResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface AdminServiceHandlers extends grpc.UntypedServiceImplementation {
  AddMember: grpc.handleUnaryCall<_quidditch_master_AddMemberRequest__Output, _quidditch_master_AddMemberResponse>;
  
  CreateLimitedToken: grpc.handleUnaryCall<_quidditch_master_CreateLimitedTokenRequest__Output, _quidditch_master_CreateTokenResponse>;
  
  CreateToken: grpc.handleUnaryCall<_quidditch_master_CreateTokenRequest__Output, _quidditch_master_CreateTokenResponse>;
  
  FinishUpgrade: grpc.handleUnaryCall<_quidditch_master_FinishUpgradeRequest__Output, _quidditch_master_FinishUpgradeResponse>;
  
  GetUpgrade: grpc.handleUnaryCall<_quidditch_master_GetUpgradeRequest__Output, _quidditch_master_GetUpgradeResponse>;
  
  ListEvents: grpc.handleUnaryCall<_quidditch_master_ListEventsRequest__Output, _quidditch_master_ListEventsResponse>;
  
  ListFindings: grpc.handleUnaryCall<_quidditch_master_ListFindingsRequest__Output, _quidditch_master_ListFindingsResponse>;
  
  ListMembers: grpc.handleUnaryCall<_quidditch_master_ListMembersRequest__Output, _quidditch_master_ListMembersResponse>;
  
  ListTokens: grpc.handleUnaryCall<_quidditch_master_ListTokensRequest__Output, _quidditch_master_ListTokensResponse>;
  
  MoveCluster: grpc.handleUnaryCall<_quidditch_master_MoveClusterRequest__Output, _quidditch_master_MoveClusterResponse>;
  
  PromoteMember: grpc.handleUnaryCall<_quidditch_master_PromoteMemberRequest__Output, _quidditch_master_PromoteMemberResponse>;
  
  ReadBackup: grpc.handleServerStreamingCall<_quidditch_master_ReadBackupRequest__Output, _quidditch_master_ReadBackupResponse>;
  
  RemoveMember: grpc.handleUnaryCall<_quidditch_master_RemoveMemberRequest__Output, _quidditch_master_RemoveMemberResponse>;
  
  ReplaceMember: grpc.handleUnaryCall<_quidditch_master_ReplaceMemberRequest__Output, _quidditch_master_ReplaceMemberResponse>;
  
  ReportBackup: grpc.handleUnaryCall<_quidditch_master_ReportBackupRequest__Output, _quidditch_master_ReportBackupResponse>;
  
  RevokeToken: grpc.handleUnaryCall<_quidditch_master_RevokeTokenRequest__Output, _quidditch_master_RevokeTokenResponse>;
  
  RewriteLog: grpc.handleUnaryCall<_quidditch_master_RewriteLogRequest__Output, _quidditch_master_RewriteLogResponse>;
  
  SetLogLevel: grpc.handleUnaryCall<_quidditch_master_SetLogLevelRequest__Output, _quidditch_master_SetLogLevelResponse>;
  
  TransferLeadership: grpc.handleUnaryCall<_quidditch_master_TransferLeadershipRequest__Output, _quidditch_master_TransferLeadershipResponse>;
  
  UpdateMember: grpc.handleUnaryCall<_quidditch_master_UpdateMemberRequest__Output, _quidditch_master_UpdateMemberResponse>;
  
  UpdateToken: grpc.handleUnaryCall<_quidditch_master_UpdateTokenRequest__Output, _quidditch_master_UpdateTokenResponse>;
  
}

export interface AdminServiceDefinition extends grpc.ServiceDefinition {
  AddMember: MethodDefinition<_quidditch_master_AddMemberRequest, _quidditch_master_AddMemberResponse, _quidditch_master_AddMemberRequest__Output, _quidditch_master_AddMemberResponse__Output>
  CreateLimitedToken: MethodDefinition<_quidditch_master_CreateLimitedTokenRequest, _quidditch_master_CreateTokenResponse, _quidditch_master_CreateLimitedTokenRequest__Output, _quidditch_master_CreateTokenResponse__Output>
  CreateToken: MethodDefinition<_quidditch_master_CreateTokenRequest, _quidditch_master_CreateTokenResponse, _quidditch_master_CreateTokenRequest__Output, _quidditch_master_CreateTokenResponse__Output>
  FinishUpgrade: MethodDefinition<_quidditch_master_FinishUpgradeRequest, _quidditch_master_FinishUpgradeResponse, _quidditch_master_FinishUpgradeRequest__Output, _quidditch_master_FinishUpgradeResponse__Output>
  GetUpgrade: MethodDefinition<_quidditch_master_GetUpgradeRequest, _quidditch_master_GetUpgradeResponse, _quidditch_master_GetUpgradeRequest__Output, _quidditch_master_GetUpgradeResponse__Output>
  ListEvents: MethodDefinition<_quidditch_master_ListEventsRequest, _quidditch_master_ListEventsResponse, _quidditch_master_ListEventsRequest__Output, _quidditch_master_ListEventsResponse__Output>
  ListFindings: MethodDefinition<_quidditch_master_ListFindingsRequest, _quidditch_master_ListFindingsResponse, _quidditch_master_ListFindingsRequest__Output, _quidditch_master_ListFindingsResponse__Output>
  ListMembers: MethodDefinition<_quidditch_master_ListMembersRequest, _quidditch_master_ListMembersResponse, _quidditch_master_ListMembersRequest__Output, _quidditch_master_ListMembersResponse__Output>
  ListTokens: MethodDefinition<_quidditch_master_ListTokensRequest, _quidditch_master_ListTokensResponse, _quidditch_master_ListTokensRequest__Output, _quidditch_master_ListTokensResponse__Output>
  MoveCluster: MethodDefinition<_quidditch_master_MoveClusterRequest, _quidditch_master_MoveClusterResponse, _quidditch_master_MoveClusterRequest__Output, _quidditch_master_MoveClusterResponse__Output>
  PromoteMember: MethodDefinition<_quidditch_master_PromoteMemberRequest, _quidditch_master_PromoteMemberResponse, _quidditch_master_PromoteMemberRequest__Output, _quidditch_master_PromoteMemberResponse__Output>
  ReadBackup: MethodDefinition<_quidditch_master_ReadBackupRequest, _quidditch_master_ReadBackupResponse, _quidditch_master_ReadBackupRequest__Output, _quidditch_master_ReadBackupResponse__Output>
  RemoveMember: MethodDefinition<_quidditch_master_RemoveMemberRequest, _quidditch_master_RemoveMemberResponse, _quidditch_master_RemoveMemberRequest__Output, _quidditch_master_RemoveMemberResponse__Output>
  ReplaceMember: MethodDefinition<_quidditch_master_ReplaceMemberRequest, _quidditch_master_ReplaceMemberResponse, _quidditch_master_ReplaceMemberRequest__Output, _quidditch_master_ReplaceMemberResponse__Output>
  ReportBackup: MethodDefinition<_quidditch_master_ReportBackupRequest, _quidditch_master_ReportBackupResponse, _quidditch_master_ReportBackupRequest__Output, _quidditch_master_ReportBackupResponse__Output>
  RevokeToken: MethodDefinition<_quidditch_master_RevokeTokenRequest, _quidditch_master_RevokeTokenResponse, _quidditch_master_RevokeTokenRequest__Output, _quidditch_master_RevokeTokenResponse__Output>
  RewriteLog: MethodDefinition<_quidditch_master_RewriteLogRequest, _quidditch_master_RewriteLogResponse, _quidditch_master_RewriteLogRequest__Output, _quidditch_master_RewriteLogResponse__Output>
  SetLogLevel: MethodDefinition<_quidditch_master_SetLogLevelRequest, _quidditch_master_SetLogLevelResponse, _quidditch_master_SetLogLevelRequest__Output, _quidditch_master_SetLogLevelResponse__Output>
  TransferLeadership: MethodDefinition<_quidditch_master_TransferLeadershipRequest, _quidditch_master_TransferLeadershipResponse, _quidditch_master_TransferLeadershipRequest__Output, _quidditch_master_TransferLeadershipResponse__Output>
  UpdateMember: MethodDefinition<_quidditch_master_UpdateMemberRequest, _quidditch_master_UpdateMemberResponse, _quidditch_master_UpdateMemberRequest__Output, _quidditch_master_UpdateMemberResponse__Output>
  UpdateToken: MethodDefinition<_quidditch_master_UpdateTokenRequest, _quidditch_master_UpdateTokenResponse, _quidditch_master_UpdateTokenRequest__Output, _quidditch_master_UpdateTokenResponse__Output>
}
