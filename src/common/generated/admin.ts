import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AccessToken as _quidditch_master_AccessToken, AccessToken__Output as _quidditch_master_AccessToken__Output } from './quidditch/master/AccessToken.js';
import type { AddMemberRequest as _quidditch_master_AddMemberRequest, AddMemberRequest__Output as _quidditch_master_AddMemberRequest__Output } from './quidditch/master/AddMemberRequest.js';
import type { AddMemberResponse as _quidditch_master_AddMemberResponse, AddMemberResponse__Output as _quidditch_master_AddMemberResponse__Output } from './quidditch/master/AddMemberResponse.js';
import type { AdminServiceClient as _quidditch_master_AdminServiceClient, AdminServiceDefinition as _quidditch_master_AdminServiceDefinition } from './quidditch/master/AdminService.js';
import type { BackupSummary as _quidditch_master_BackupSummary, BackupSummary__Output as _quidditch_master_BackupSummary__Output } from './quidditch/master/BackupSummary.js';
import type { ClusterEvent as _quidditch_master_ClusterEvent, ClusterEvent__Output as _quidditch_master_ClusterEvent__Output } from './quidditch/master/ClusterEvent.js';
import type { CreateLimitedTokenRequest as _quidditch_master_CreateLimitedTokenRequest, CreateLimitedTokenRequest__Output as _quidditch_master_CreateLimitedTokenRequest__Output } from './quidditch/master/CreateLimitedTokenRequest.js';
import type { CreateTokenRequest as _quidditch_master_CreateTokenRequest, CreateTokenRequest__Output as _quidditch_master_CreateTokenRequest__Output } from './quidditch/master/CreateTokenRequest.js';
import type { CreateTokenResponse as _quidditch_master_CreateTokenResponse, CreateTokenResponse__Output as _quidditch_master_CreateTokenResponse__Output } from './quidditch/master/CreateTokenResponse.js';
import type { Finding as _quidditch_master_Finding, Finding__Output as _quidditch_master_Finding__Output } from './quidditch/master/Finding.js';
import type { FindingList as _quidditch_master_FindingList, FindingList__Output as _quidditch_master_FindingList__Output } from './quidditch/master/FindingList.js';
import type { FinishUpgradeRequest as _quidditch_master_FinishUpgradeRequest, FinishUpgradeRequest__Output as _quidditch_master_FinishUpgradeRequest__Output } from './quidditch/master/FinishUpgradeRequest.js';
import type { FinishUpgradeResponse as _quidditch_master_FinishUpgradeResponse, FinishUpgradeResponse__Output as _quidditch_master_FinishUpgradeResponse__Output } from './quidditch/master/FinishUpgradeResponse.js';
import type { GetUpgradeRequest as _quidditch_master_GetUpgradeRequest, GetUpgradeRequest__Output as _quidditch_master_GetUpgradeRequest__Output } from './quidditch/master/GetUpgradeRequest.js';
import type { GetUpgradeResponse as _quidditch_master_GetUpgradeResponse, GetUpgradeResponse__Output as _quidditch_master_GetUpgradeResponse__Output } from './quidditch/master/GetUpgradeResponse.js';
import type { ListEventsRequest as _quidditch_master_ListEventsRequest, ListEventsRequest__Output as _quidditch_master_ListEventsRequest__Output } from './quidditch/master/ListEventsRequest.js';
import type { ListEventsResponse as _quidditch_master_ListEventsResponse, ListEventsResponse__Output as _quidditch_master_ListEventsResponse__Output } from './quidditch/master/ListEventsResponse.js';
import type { ListFindingsRequest as _quidditch_master_ListFindingsRequest, ListFindingsRequest__Output as _quidditch_master_ListFindingsRequest__Output } from './quidditch/master/ListFindingsRequest.js';
import type { ListFindingsResponse as _quidditch_master_ListFindingsResponse, ListFindingsResponse__Output as _quidditch_master_ListFindingsResponse__Output } from './quidditch/master/ListFindingsResponse.js';
import type { ListMembersRequest as _quidditch_master_ListMembersRequest, ListMembersRequest__Output as _quidditch_master_ListMembersRequest__Output } from './quidditch/master/ListMembersRequest.js';
import type { ListMembersResponse as _quidditch_master_ListMembersResponse, ListMembersResponse__Output as _quidditch_master_ListMembersResponse__Output } from './quidditch/master/ListMembersResponse.js';
import type { ListTokensRequest as _quidditch_master_ListTokensRequest, ListTokensRequest__Output as _quidditch_master_ListTokensRequest__Output } from './quidditch/master/ListTokensRequest.js';
import type { ListTokensResponse as _quidditch_master_ListTokensResponse, ListTokensResponse__Output as _quidditch_master_ListTokensResponse__Output } from './quidditch/master/ListTokensResponse.js';
import type { Member as _quidditch_master_Member, Member__Output as _quidditch_master_Member__Output } from './quidditch/master/Member.js';
import type { Members as _quidditch_master_Members, Members__Output as _quidditch_master_Members__Output } from './quidditch/master/Members.js';
import type { MoveClusterRequest as _quidditch_master_MoveClusterRequest, MoveClusterRequest__Output as _quidditch_master_MoveClusterRequest__Output } from './quidditch/master/MoveClusterRequest.js';
import type { MoveClusterResponse as _quidditch_master_MoveClusterResponse, MoveClusterResponse__Output as _quidditch_master_MoveClusterResponse__Output } from './quidditch/master/MoveClusterResponse.js';
import type { PendingOperation as _quidditch_master_PendingOperation, PendingOperation__Output as _quidditch_master_PendingOperation__Output } from './quidditch/master/PendingOperation.js';
import type { PromoteMemberRequest as _quidditch_master_PromoteMemberRequest, PromoteMemberRequest__Output as _quidditch_master_PromoteMemberRequest__Output } from './quidditch/master/PromoteMemberRequest.js';
import type { PromoteMemberResponse as _quidditch_master_PromoteMemberResponse, PromoteMemberResponse__Output as _quidditch_master_PromoteMemberResponse__Output } from './quidditch/master/PromoteMemberResponse.js';
import type { ReadBackupRequest as _quidditch_master_ReadBackupRequest, ReadBackupRequest__Output as _quidditch_master_ReadBackupRequest__Output } from './quidditch/master/ReadBackupRequest.js';
import type { ReadBackupResponse as _quidditch_master_ReadBackupResponse, ReadBackupResponse__Output as _quidditch_master_ReadBackupResponse__Output } from './quidditch/master/ReadBackupResponse.js';
import type { RemoveMemberRequest as _quidditch_master_RemoveMemberRequest, RemoveMemberRequest__Output as _quidditch_master_RemoveMemberRequest__Output } from './quidditch/master/RemoveMemberRequest.js';
import type { RemoveMemberResponse as _quidditch_master_RemoveMemberResponse, RemoveMemberResponse__Output as _quidditch_master_RemoveMemberResponse__Output } from './quidditch/master/RemoveMemberResponse.js';
import type { ReplaceMemberRequest as _quidditch_master_ReplaceMemberRequest, ReplaceMemberRequest__Output as _quidditch_master_ReplaceMemberRequest__Output } from './quidditch/master/ReplaceMemberRequest.js';
import type { ReplaceMemberResponse as _quidditch_master_ReplaceMemberResponse, ReplaceMemberResponse__Output as _quidditch_master_ReplaceMemberResponse__Output } from './quidditch/master/ReplaceMemberResponse.js';
import type { ReportBackupRequest as _quidditch_master_ReportBackupRequest, ReportBackupRequest__Output as _quidditch_master_ReportBackupRequest__Output } from './quidditch/master/ReportBackupRequest.js';
import type { ReportBackupResponse as _quidditch_master_ReportBackupResponse, ReportBackupResponse__Output as _quidditch_master_ReportBackupResponse__Output } from './quidditch/master/ReportBackupResponse.js';
import type { RestorePoint as _quidditch_master_RestorePoint, RestorePoint__Output as _quidditch_master_RestorePoint__Output } from './quidditch/master/RestorePoint.js';
import type { RevokeTokenRequest as _quidditch_master_RevokeTokenRequest, RevokeTokenRequest__Output as _quidditch_master_RevokeTokenRequest__Output } from './quidditch/master/RevokeTokenRequest.js';
import type { RevokeTokenResponse as _quidditch_master_RevokeTokenResponse, RevokeTokenResponse__Output as _quidditch_master_RevokeTokenResponse__Output } from './quidditch/master/RevokeTokenResponse.js';
import type { RewriteLogRequest as _quidditch_master_RewriteLogRequest, RewriteLogRequest__Output as _quidditch_master_RewriteLogRequest__Output } from './quidditch/master/RewriteLogRequest.js';
import type { RewriteLogResponse as _quidditch_master_RewriteLogResponse, RewriteLogResponse__Output as _quidditch_master_RewriteLogResponse__Output } from './quidditch/master/RewriteLogResponse.js';
import type { SetLogLevelRequest as _quidditch_master_SetLogLevelRequest, SetLogLevelRequest__Output as _quidditch_master_SetLogLevelRequest__Output } from './quidditch/master/SetLogLevelRequest.js';
import type { SetLogLevelResponse as _quidditch_master_SetLogLevelResponse, SetLogLevelResponse__Output as _quidditch_master_SetLogLevelResponse__Output } from './quidditch/master/SetLogLevelResponse.js';
import type { TransferLeadershipRequest as _quidditch_master_TransferLeadershipRequest, TransferLeadershipRequest__Output as _quidditch_master_TransferLeadershipRequest__Output } from './quidditch/master/TransferLeadershipRequest.js';
import type { TransferLeadershipResponse as _quidditch_master_TransferLeadershipResponse, TransferLeadershipResponse__Output as _quidditch_master_TransferLeadershipResponse__Output } from './quidditch/master/TransferLeadershipResponse.js';
import type { UpdateMemberRequest as _quidditch_master_UpdateMemberRequest, UpdateMemberRequest__Output as _quidditch_master_UpdateMemberRequest__Output } from './quidditch/master/UpdateMemberRequest.js';
import type { UpdateMemberResponse as _quidditch_master_UpdateMemberResponse, UpdateMemberResponse__Output as _quidditch_master_UpdateMemberResponse__Output } from './quidditch/master/UpdateMemberResponse.js';
import type { UpdateTokenRequest as _quidditch_master_UpdateTokenRequest, UpdateTokenRequest__Output as _quidditch_master_UpdateTokenRequest__Output } from './quidditch/master/UpdateTokenRequest.js';
import type { UpdateTokenResponse as _quidditch_master_UpdateTokenResponse, UpdateTokenResponse__Output as _quidditch_master_UpdateTokenResponse__Output } from './quidditch/master/UpdateTokenResponse.js';
import type { Upgrade as _quidditch_master_Upgrade, Upgrade__Output as _quidditch_master_Upgrade__Output } from './quidditch/master/Upgrade.js';
import type { UpgradeObstacle as _quidditch_master_UpgradeObstacle, UpgradeObstacle__Output as _quidditch_master_UpgradeObstacle__Output } from './quidditch/master/UpgradeObstacle.js';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  quidditch: {
    master: {
      AccessToken: MessageTypeDefinition<_quidditch_master_AccessToken, _quidditch_master_AccessToken__Output>
      AddMemberRequest: MessageTypeDefinition<_quidditch_master_AddMemberRequest, _quidditch_master_AddMemberRequest__Output>
      AddMemberResponse: MessageTypeDefinition<_quidditch_master_AddMemberResponse, _quidditch_master_AddMemberResponse__Output>
      AdminService: SubtypeConstructor<typeof grpc.Client, _quidditch_master_AdminServiceClient> & { service: _quidditch_master_AdminServiceDefinition }
      BackupSummary: MessageTypeDefinition<_quidditch_master_BackupSummary, _quidditch_master_BackupSummary__Output>
      ClusterEvent: MessageTypeDefinition<_quidditch_master_ClusterEvent, _quidditch_master_ClusterEvent__Output>
      ControlPlane: EnumTypeDefinition
      CreateLimitedTokenRequest: MessageTypeDefinition<_quidditch_master_CreateLimitedTokenRequest, _quidditch_master_CreateLimitedTokenRequest__Output>
      CreateTokenRequest: MessageTypeDefinition<_quidditch_master_CreateTokenRequest, _quidditch_master_CreateTokenRequest__Output>
      CreateTokenResponse: MessageTypeDefinition<_quidditch_master_CreateTokenResponse, _quidditch_master_CreateTokenResponse__Output>
      Finding: MessageTypeDefinition<_quidditch_master_Finding, _quidditch_master_Finding__Output>
      FindingList: MessageTypeDefinition<_quidditch_master_FindingList, _quidditch_master_FindingList__Output>
      FinishUpgradeRequest: MessageTypeDefinition<_quidditch_master_FinishUpgradeRequest, _quidditch_master_FinishUpgradeRequest__Output>
      FinishUpgradeResponse: MessageTypeDefinition<_quidditch_master_FinishUpgradeResponse, _quidditch_master_FinishUpgradeResponse__Output>
      GetUpgradeRequest: MessageTypeDefinition<_quidditch_master_GetUpgradeRequest, _quidditch_master_GetUpgradeRequest__Output>
      GetUpgradeResponse: MessageTypeDefinition<_quidditch_master_GetUpgradeResponse, _quidditch_master_GetUpgradeResponse__Output>
      ListEventsRequest: MessageTypeDefinition<_quidditch_master_ListEventsRequest, _quidditch_master_ListEventsRequest__Output>
      ListEventsResponse: MessageTypeDefinition<_quidditch_master_ListEventsResponse, _quidditch_master_ListEventsResponse__Output>
      ListFindingsRequest: MessageTypeDefinition<_quidditch_master_ListFindingsRequest, _quidditch_master_ListFindingsRequest__Output>
      ListFindingsResponse: MessageTypeDefinition<_quidditch_master_ListFindingsResponse, _quidditch_master_ListFindingsResponse__Output>
      ListMembersRequest: MessageTypeDefinition<_quidditch_master_ListMembersRequest, _quidditch_master_ListMembersRequest__Output>
      ListMembersResponse: MessageTypeDefinition<_quidditch_master_ListMembersResponse, _quidditch_master_ListMembersResponse__Output>
      ListTokensRequest: MessageTypeDefinition<_quidditch_master_ListTokensRequest, _quidditch_master_ListTokensRequest__Output>
      ListTokensResponse: MessageTypeDefinition<_quidditch_master_ListTokensResponse, _quidditch_master_ListTokensResponse__Output>
      Member: MessageTypeDefinition<_quidditch_master_Member, _quidditch_master_Member__Output>
      Members: MessageTypeDefinition<_quidditch_master_Members, _quidditch_master_Members__Output>
      MoveClusterRequest: MessageTypeDefinition<_quidditch_master_MoveClusterRequest, _quidditch_master_MoveClusterRequest__Output>
      MoveClusterResponse: MessageTypeDefinition<_quidditch_master_MoveClusterResponse, _quidditch_master_MoveClusterResponse__Output>
      PendingOperation: MessageTypeDefinition<_quidditch_master_PendingOperation, _quidditch_master_PendingOperation__Output>
      PromoteMemberRequest: MessageTypeDefinition<_quidditch_master_PromoteMemberRequest, _quidditch_master_PromoteMemberRequest__Output>
      PromoteMemberResponse: MessageTypeDefinition<_quidditch_master_PromoteMemberResponse, _quidditch_master_PromoteMemberResponse__Output>
      ReadBackupRequest: MessageTypeDefinition<_quidditch_master_ReadBackupRequest, _quidditch_master_ReadBackupRequest__Output>
      ReadBackupResponse: MessageTypeDefinition<_quidditch_master_ReadBackupResponse, _quidditch_master_ReadBackupResponse__Output>
      RemoveMemberRequest: MessageTypeDefinition<_quidditch_master_RemoveMemberRequest, _quidditch_master_RemoveMemberRequest__Output>
      RemoveMemberResponse: MessageTypeDefinition<_quidditch_master_RemoveMemberResponse, _quidditch_master_RemoveMemberResponse__Output>
      ReplaceMemberRequest: MessageTypeDefinition<_quidditch_master_ReplaceMemberRequest, _quidditch_master_ReplaceMemberRequest__Output>
      ReplaceMemberResponse: MessageTypeDefinition<_quidditch_master_ReplaceMemberResponse, _quidditch_master_ReplaceMemberResponse__Output>
      ReportBackupRequest: MessageTypeDefinition<_quidditch_master_ReportBackupRequest, _quidditch_master_ReportBackupRequest__Output>
      ReportBackupResponse: MessageTypeDefinition<_quidditch_master_ReportBackupResponse, _quidditch_master_ReportBackupResponse__Output>
      RestorePoint: MessageTypeDefinition<_quidditch_master_RestorePoint, _quidditch_master_RestorePoint__Output>
      RevokeTokenRequest: MessageTypeDefinition<_quidditch_master_RevokeTokenRequest, _quidditch_master_RevokeTokenRequest__Output>
      RevokeTokenResponse: MessageTypeDefinition<_quidditch_master_RevokeTokenResponse, _quidditch_master_RevokeTokenResponse__Output>
      RewriteLogRequest: MessageTypeDefinition<_quidditch_master_RewriteLogRequest, _quidditch_master_RewriteLogRequest__Output>
      RewriteLogResponse: MessageTypeDefinition<_quidditch_master_RewriteLogResponse, _quidditch_master_RewriteLogResponse__Output>
      SetLogLevelRequest: MessageTypeDefinition<_quidditch_master_SetLogLevelRequest, _quidditch_master_SetLogLevelRequest__Output>
      SetLogLevelResponse: MessageTypeDefinition<_quidditch_master_SetLogLevelResponse, _quidditch_master_SetLogLevelResponse__Output>
      Severity: EnumTypeDefinition
      Suffrage: EnumTypeDefinition
      TransferLeadershipRequest: MessageTypeDefinition<_quidditch_master_TransferLeadershipRequest, _quidditch_master_TransferLeadershipRequest__Output>
      TransferLeadershipResponse: MessageTypeDefinition<_quidditch_master_TransferLeadershipResponse, _quidditch_master_TransferLeadershipResponse__Output>
      UpdateMemberRequest: MessageTypeDefinition<_quidditch_master_UpdateMemberRequest, _quidditch_master_UpdateMemberRequest__Output>
      UpdateMemberResponse: MessageTypeDefinition<_quidditch_master_UpdateMemberResponse, _quidditch_master_UpdateMemberResponse__Output>
      UpdateTokenRequest: MessageTypeDefinition<_quidditch_master_UpdateTokenRequest, _quidditch_master_UpdateTokenRequest__Output>
      UpdateTokenResponse: MessageTypeDefinition<_quidditch_master_UpdateTokenResponse, _quidditch_master_UpdateTokenResponse__Output>
      Upgrade: MessageTypeDefinition<_quidditch_master_Upgrade, _quidditch_master_Upgrade__Output>
      UpgradeObstacle: MessageTypeDefinition<_quidditch_master_UpgradeObstacle, _quidditch_master_UpgradeObstacle__Output>
    }
  }
}

