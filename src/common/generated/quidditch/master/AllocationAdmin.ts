// Original file: proto/allocation.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AdoptAllIndicesRequest as _quidditch_master_AdoptAllIndicesRequest, AdoptAllIndicesRequest__Output as _quidditch_master_AdoptAllIndicesRequest__Output } from '../../quidditch/master/AdoptAllIndicesRequest.js';
import type { AdoptAllIndicesResponse as _quidditch_master_AdoptAllIndicesResponse, AdoptAllIndicesResponse__Output as _quidditch_master_AdoptAllIndicesResponse__Output } from '../../quidditch/master/AdoptAllIndicesResponse.js';
import type { AdoptIndexRequest as _quidditch_master_AdoptIndexRequest, AdoptIndexRequest__Output as _quidditch_master_AdoptIndexRequest__Output } from '../../quidditch/master/AdoptIndexRequest.js';
import type { AdoptIndexResponse as _quidditch_master_AdoptIndexResponse, AdoptIndexResponse__Output as _quidditch_master_AdoptIndexResponse__Output } from '../../quidditch/master/AdoptIndexResponse.js';
import type { ApplyPlanRequest as _quidditch_master_ApplyPlanRequest, ApplyPlanRequest__Output as _quidditch_master_ApplyPlanRequest__Output } from '../../quidditch/master/ApplyPlanRequest.js';
import type { ApplyPlanResponse as _quidditch_master_ApplyPlanResponse, ApplyPlanResponse__Output as _quidditch_master_ApplyPlanResponse__Output } from '../../quidditch/master/ApplyPlanResponse.js';
import type { ClearNodeIntentRequest as _quidditch_master_ClearNodeIntentRequest, ClearNodeIntentRequest__Output as _quidditch_master_ClearNodeIntentRequest__Output } from '../../quidditch/master/ClearNodeIntentRequest.js';
import type { ClearNodeIntentResponse as _quidditch_master_ClearNodeIntentResponse, ClearNodeIntentResponse__Output as _quidditch_master_ClearNodeIntentResponse__Output } from '../../quidditch/master/ClearNodeIntentResponse.js';
import type { CloseIndexRequest as _quidditch_master_CloseIndexRequest, CloseIndexRequest__Output as _quidditch_master_CloseIndexRequest__Output } from '../../quidditch/master/CloseIndexRequest.js';
import type { CloseIndexResponse as _quidditch_master_CloseIndexResponse, CloseIndexResponse__Output as _quidditch_master_CloseIndexResponse__Output } from '../../quidditch/master/CloseIndexResponse.js';
import type { DiscardIndexRequest as _quidditch_master_DiscardIndexRequest, DiscardIndexRequest__Output as _quidditch_master_DiscardIndexRequest__Output } from '../../quidditch/master/DiscardIndexRequest.js';
import type { DiscardIndexResponse as _quidditch_master_DiscardIndexResponse, DiscardIndexResponse__Output as _quidditch_master_DiscardIndexResponse__Output } from '../../quidditch/master/DiscardIndexResponse.js';
import type { ExplainShardRequest as _quidditch_master_ExplainShardRequest, ExplainShardRequest__Output as _quidditch_master_ExplainShardRequest__Output } from '../../quidditch/master/ExplainShardRequest.js';
import type { ExplainShardResponse as _quidditch_master_ExplainShardResponse, ExplainShardResponse__Output as _quidditch_master_ExplainShardResponse__Output } from '../../quidditch/master/ExplainShardResponse.js';
import type { GetClusterSettingsRequest as _quidditch_master_GetClusterSettingsRequest, GetClusterSettingsRequest__Output as _quidditch_master_GetClusterSettingsRequest__Output } from '../../quidditch/master/GetClusterSettingsRequest.js';
import type { GetClusterSettingsResponse as _quidditch_master_GetClusterSettingsResponse, GetClusterSettingsResponse__Output as _quidditch_master_GetClusterSettingsResponse__Output } from '../../quidditch/master/GetClusterSettingsResponse.js';
import type { ListDataNodesRequest as _quidditch_master_ListDataNodesRequest, ListDataNodesRequest__Output as _quidditch_master_ListDataNodesRequest__Output } from '../../quidditch/master/ListDataNodesRequest.js';
import type { ListDataNodesResponse as _quidditch_master_ListDataNodesResponse, ListDataNodesResponse__Output as _quidditch_master_ListDataNodesResponse__Output } from '../../quidditch/master/ListDataNodesResponse.js';
import type { ListDeletedIndicesRequest as _quidditch_master_ListDeletedIndicesRequest, ListDeletedIndicesRequest__Output as _quidditch_master_ListDeletedIndicesRequest__Output } from '../../quidditch/master/ListDeletedIndicesRequest.js';
import type { ListDeletedIndicesResponse as _quidditch_master_ListDeletedIndicesResponse, ListDeletedIndicesResponse__Output as _quidditch_master_ListDeletedIndicesResponse__Output } from '../../quidditch/master/ListDeletedIndicesResponse.js';
import type { ListIndicesRequest as _quidditch_master_ListIndicesRequest, ListIndicesRequest__Output as _quidditch_master_ListIndicesRequest__Output } from '../../quidditch/master/ListIndicesRequest.js';
import type { ListIndicesResponse as _quidditch_master_ListIndicesResponse, ListIndicesResponse__Output as _quidditch_master_ListIndicesResponse__Output } from '../../quidditch/master/ListIndicesResponse.js';
import type { ListMovesRequest as _quidditch_master_ListMovesRequest, ListMovesRequest__Output as _quidditch_master_ListMovesRequest__Output } from '../../quidditch/master/ListMovesRequest.js';
import type { ListMovesResponse as _quidditch_master_ListMovesResponse, ListMovesResponse__Output as _quidditch_master_ListMovesResponse__Output } from '../../quidditch/master/ListMovesResponse.js';
import type { ListNodeIntentsRequest as _quidditch_master_ListNodeIntentsRequest, ListNodeIntentsRequest__Output as _quidditch_master_ListNodeIntentsRequest__Output } from '../../quidditch/master/ListNodeIntentsRequest.js';
import type { ListNodeIntentsResponse as _quidditch_master_ListNodeIntentsResponse, ListNodeIntentsResponse__Output as _quidditch_master_ListNodeIntentsResponse__Output } from '../../quidditch/master/ListNodeIntentsResponse.js';
import type { ListRecoveriesRequest as _quidditch_master_ListRecoveriesRequest, ListRecoveriesRequest__Output as _quidditch_master_ListRecoveriesRequest__Output } from '../../quidditch/master/ListRecoveriesRequest.js';
import type { ListRecoveriesResponse as _quidditch_master_ListRecoveriesResponse, ListRecoveriesResponse__Output as _quidditch_master_ListRecoveriesResponse__Output } from '../../quidditch/master/ListRecoveriesResponse.js';
import type { ListSettingsHistoryRequest as _quidditch_master_ListSettingsHistoryRequest, ListSettingsHistoryRequest__Output as _quidditch_master_ListSettingsHistoryRequest__Output } from '../../quidditch/master/ListSettingsHistoryRequest.js';
import type { ListSettingsHistoryResponse as _quidditch_master_ListSettingsHistoryResponse, ListSettingsHistoryResponse__Output as _quidditch_master_ListSettingsHistoryResponse__Output } from '../../quidditch/master/ListSettingsHistoryResponse.js';
import type { ListShardFiguresRequest as _quidditch_master_ListShardFiguresRequest, ListShardFiguresRequest__Output as _quidditch_master_ListShardFiguresRequest__Output } from '../../quidditch/master/ListShardFiguresRequest.js';
import type { ListShardFiguresResponse as _quidditch_master_ListShardFiguresResponse, ListShardFiguresResponse__Output as _quidditch_master_ListShardFiguresResponse__Output } from '../../quidditch/master/ListShardFiguresResponse.js';
import type { OpenIndexRequest as _quidditch_master_OpenIndexRequest, OpenIndexRequest__Output as _quidditch_master_OpenIndexRequest__Output } from '../../quidditch/master/OpenIndexRequest.js';
import type { OpenIndexResponse as _quidditch_master_OpenIndexResponse, OpenIndexResponse__Output as _quidditch_master_OpenIndexResponse__Output } from '../../quidditch/master/OpenIndexResponse.js';
import type { PlanAllocationRequest as _quidditch_master_PlanAllocationRequest, PlanAllocationRequest__Output as _quidditch_master_PlanAllocationRequest__Output } from '../../quidditch/master/PlanAllocationRequest.js';
import type { PlanAllocationResponse as _quidditch_master_PlanAllocationResponse, PlanAllocationResponse__Output as _quidditch_master_PlanAllocationResponse__Output } from '../../quidditch/master/PlanAllocationResponse.js';
import type { PurgeIndexRequest as _quidditch_master_PurgeIndexRequest, PurgeIndexRequest__Output as _quidditch_master_PurgeIndexRequest__Output } from '../../quidditch/master/PurgeIndexRequest.js';
import type { PurgeIndexResponse as _quidditch_master_PurgeIndexResponse, PurgeIndexResponse__Output as _quidditch_master_PurgeIndexResponse__Output } from '../../quidditch/master/PurgeIndexResponse.js';
import type { RemoveNodeRequest as _quidditch_master_RemoveNodeRequest, RemoveNodeRequest__Output as _quidditch_master_RemoveNodeRequest__Output } from '../../quidditch/master/RemoveNodeRequest.js';
import type { RemoveNodeResponse as _quidditch_master_RemoveNodeResponse, RemoveNodeResponse__Output as _quidditch_master_RemoveNodeResponse__Output } from '../../quidditch/master/RemoveNodeResponse.js';
import type { RerouteRequest as _quidditch_master_RerouteRequest, RerouteRequest__Output as _quidditch_master_RerouteRequest__Output } from '../../quidditch/master/RerouteRequest.js';
import type { RerouteResponse as _quidditch_master_RerouteResponse, RerouteResponse__Output as _quidditch_master_RerouteResponse__Output } from '../../quidditch/master/RerouteResponse.js';
import type { RetryFailedRequest as _quidditch_master_RetryFailedRequest, RetryFailedRequest__Output as _quidditch_master_RetryFailedRequest__Output } from '../../quidditch/master/RetryFailedRequest.js';
import type { RetryFailedResponse as _quidditch_master_RetryFailedResponse, RetryFailedResponse__Output as _quidditch_master_RetryFailedResponse__Output } from '../../quidditch/master/RetryFailedResponse.js';
import type { RevertSettingsRequest as _quidditch_master_RevertSettingsRequest, RevertSettingsRequest__Output as _quidditch_master_RevertSettingsRequest__Output } from '../../quidditch/master/RevertSettingsRequest.js';
import type { SafeToRestartRequest as _quidditch_master_SafeToRestartRequest, SafeToRestartRequest__Output as _quidditch_master_SafeToRestartRequest__Output } from '../../quidditch/master/SafeToRestartRequest.js';
import type { SafeToRestartResponse as _quidditch_master_SafeToRestartResponse, SafeToRestartResponse__Output as _quidditch_master_SafeToRestartResponse__Output } from '../../quidditch/master/SafeToRestartResponse.js';
import type { SetExpiringSettingsRequest as _quidditch_master_SetExpiringSettingsRequest, SetExpiringSettingsRequest__Output as _quidditch_master_SetExpiringSettingsRequest__Output } from '../../quidditch/master/SetExpiringSettingsRequest.js';
import type { SetNodeIntentRequest as _quidditch_master_SetNodeIntentRequest, SetNodeIntentRequest__Output as _quidditch_master_SetNodeIntentRequest__Output } from '../../quidditch/master/SetNodeIntentRequest.js';
import type { SetNodeIntentResponse as _quidditch_master_SetNodeIntentResponse, SetNodeIntentResponse__Output as _quidditch_master_SetNodeIntentResponse__Output } from '../../quidditch/master/SetNodeIntentResponse.js';
import type { UndeleteIndexRequest as _quidditch_master_UndeleteIndexRequest, UndeleteIndexRequest__Output as _quidditch_master_UndeleteIndexRequest__Output } from '../../quidditch/master/UndeleteIndexRequest.js';
import type { UndeleteIndexResponse as _quidditch_master_UndeleteIndexResponse, UndeleteIndexResponse__Output as _quidditch_master_UndeleteIndexResponse__Output } from '../../quidditch/master/UndeleteIndexResponse.js';
import type { UpdateClusterSettingsRequest as _quidditch_master_UpdateClusterSettingsRequest, UpdateClusterSettingsRequest__Output as _quidditch_master_UpdateClusterSettingsRequest__Output } from '../../quidditch/master/UpdateClusterSettingsRequest.js';
import type { UpdateClusterSettingsResponse as _quidditch_master_UpdateClusterSettingsResponse, UpdateClusterSettingsResponse__Output as _quidditch_master_UpdateClusterSettingsResponse__Output } from '../../quidditch/master/UpdateClusterSettingsResponse.js';
import type { WatchDrainRequest as _quidditch_master_WatchDrainRequest, WatchDrainRequest__Output as _quidditch_master_WatchDrainRequest__Output } from '../../quidditch/master/WatchDrainRequest.js';
import type { WatchDrainResponse as _quidditch_master_WatchDrainResponse, WatchDrainResponse__Output as _quidditch_master_WatchDrainResponse__Output } from '../../quidditch/master/WatchDrainResponse.js';

export interface AllocationAdminClient extends grpc.Client {
  AdoptAllIndices(argument: _quidditch_master_AdoptAllIndicesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AdoptAllIndicesResponse__Output>): grpc.ClientUnaryCall;
  AdoptAllIndices(argument: _quidditch_master_AdoptAllIndicesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_AdoptAllIndicesResponse__Output>): grpc.ClientUnaryCall;
  AdoptAllIndices(argument: _quidditch_master_AdoptAllIndicesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AdoptAllIndicesResponse__Output>): grpc.ClientUnaryCall;
  AdoptAllIndices(argument: _quidditch_master_AdoptAllIndicesRequest, callback: grpc.requestCallback<_quidditch_master_AdoptAllIndicesResponse__Output>): grpc.ClientUnaryCall;
  adoptAllIndices(argument: _quidditch_master_AdoptAllIndicesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AdoptAllIndicesResponse__Output>): grpc.ClientUnaryCall;
  adoptAllIndices(argument: _quidditch_master_AdoptAllIndicesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_AdoptAllIndicesResponse__Output>): grpc.ClientUnaryCall;
  adoptAllIndices(argument: _quidditch_master_AdoptAllIndicesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AdoptAllIndicesResponse__Output>): grpc.ClientUnaryCall;
  adoptAllIndices(argument: _quidditch_master_AdoptAllIndicesRequest, callback: grpc.requestCallback<_quidditch_master_AdoptAllIndicesResponse__Output>): grpc.ClientUnaryCall;
  
  AdoptIndex(argument: _quidditch_master_AdoptIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AdoptIndexResponse__Output>): grpc.ClientUnaryCall;
  AdoptIndex(argument: _quidditch_master_AdoptIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_AdoptIndexResponse__Output>): grpc.ClientUnaryCall;
  AdoptIndex(argument: _quidditch_master_AdoptIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AdoptIndexResponse__Output>): grpc.ClientUnaryCall;
  AdoptIndex(argument: _quidditch_master_AdoptIndexRequest, callback: grpc.requestCallback<_quidditch_master_AdoptIndexResponse__Output>): grpc.ClientUnaryCall;
  adoptIndex(argument: _quidditch_master_AdoptIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AdoptIndexResponse__Output>): grpc.ClientUnaryCall;
  adoptIndex(argument: _quidditch_master_AdoptIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_AdoptIndexResponse__Output>): grpc.ClientUnaryCall;
  adoptIndex(argument: _quidditch_master_AdoptIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_AdoptIndexResponse__Output>): grpc.ClientUnaryCall;
  adoptIndex(argument: _quidditch_master_AdoptIndexRequest, callback: grpc.requestCallback<_quidditch_master_AdoptIndexResponse__Output>): grpc.ClientUnaryCall;
  
  ApplyPlan(argument: _quidditch_master_ApplyPlanRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ApplyPlanResponse__Output>): grpc.ClientUnaryCall;
  ApplyPlan(argument: _quidditch_master_ApplyPlanRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ApplyPlanResponse__Output>): grpc.ClientUnaryCall;
  ApplyPlan(argument: _quidditch_master_ApplyPlanRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ApplyPlanResponse__Output>): grpc.ClientUnaryCall;
  ApplyPlan(argument: _quidditch_master_ApplyPlanRequest, callback: grpc.requestCallback<_quidditch_master_ApplyPlanResponse__Output>): grpc.ClientUnaryCall;
  applyPlan(argument: _quidditch_master_ApplyPlanRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ApplyPlanResponse__Output>): grpc.ClientUnaryCall;
  applyPlan(argument: _quidditch_master_ApplyPlanRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ApplyPlanResponse__Output>): grpc.ClientUnaryCall;
  applyPlan(argument: _quidditch_master_ApplyPlanRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ApplyPlanResponse__Output>): grpc.ClientUnaryCall;
  applyPlan(argument: _quidditch_master_ApplyPlanRequest, callback: grpc.requestCallback<_quidditch_master_ApplyPlanResponse__Output>): grpc.ClientUnaryCall;
  
  ClearNodeIntent(argument: _quidditch_master_ClearNodeIntentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ClearNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  ClearNodeIntent(argument: _quidditch_master_ClearNodeIntentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ClearNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  ClearNodeIntent(argument: _quidditch_master_ClearNodeIntentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ClearNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  ClearNodeIntent(argument: _quidditch_master_ClearNodeIntentRequest, callback: grpc.requestCallback<_quidditch_master_ClearNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  clearNodeIntent(argument: _quidditch_master_ClearNodeIntentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ClearNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  clearNodeIntent(argument: _quidditch_master_ClearNodeIntentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ClearNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  clearNodeIntent(argument: _quidditch_master_ClearNodeIntentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ClearNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  clearNodeIntent(argument: _quidditch_master_ClearNodeIntentRequest, callback: grpc.requestCallback<_quidditch_master_ClearNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  
  CloseIndex(argument: _quidditch_master_CloseIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CloseIndexResponse__Output>): grpc.ClientUnaryCall;
  CloseIndex(argument: _quidditch_master_CloseIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CloseIndexResponse__Output>): grpc.ClientUnaryCall;
  CloseIndex(argument: _quidditch_master_CloseIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CloseIndexResponse__Output>): grpc.ClientUnaryCall;
  CloseIndex(argument: _quidditch_master_CloseIndexRequest, callback: grpc.requestCallback<_quidditch_master_CloseIndexResponse__Output>): grpc.ClientUnaryCall;
  closeIndex(argument: _quidditch_master_CloseIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CloseIndexResponse__Output>): grpc.ClientUnaryCall;
  closeIndex(argument: _quidditch_master_CloseIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CloseIndexResponse__Output>): grpc.ClientUnaryCall;
  closeIndex(argument: _quidditch_master_CloseIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CloseIndexResponse__Output>): grpc.ClientUnaryCall;
  closeIndex(argument: _quidditch_master_CloseIndexRequest, callback: grpc.requestCallback<_quidditch_master_CloseIndexResponse__Output>): grpc.ClientUnaryCall;
  
  DiscardIndex(argument: _quidditch_master_DiscardIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DiscardIndexResponse__Output>): grpc.ClientUnaryCall;
  DiscardIndex(argument: _quidditch_master_DiscardIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_DiscardIndexResponse__Output>): grpc.ClientUnaryCall;
  DiscardIndex(argument: _quidditch_master_DiscardIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DiscardIndexResponse__Output>): grpc.ClientUnaryCall;
  DiscardIndex(argument: _quidditch_master_DiscardIndexRequest, callback: grpc.requestCallback<_quidditch_master_DiscardIndexResponse__Output>): grpc.ClientUnaryCall;
  discardIndex(argument: _quidditch_master_DiscardIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DiscardIndexResponse__Output>): grpc.ClientUnaryCall;
  discardIndex(argument: _quidditch_master_DiscardIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_DiscardIndexResponse__Output>): grpc.ClientUnaryCall;
  discardIndex(argument: _quidditch_master_DiscardIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DiscardIndexResponse__Output>): grpc.ClientUnaryCall;
  discardIndex(argument: _quidditch_master_DiscardIndexRequest, callback: grpc.requestCallback<_quidditch_master_DiscardIndexResponse__Output>): grpc.ClientUnaryCall;
  
  ExplainShard(argument: _quidditch_master_ExplainShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ExplainShardResponse__Output>): grpc.ClientUnaryCall;
  ExplainShard(argument: _quidditch_master_ExplainShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ExplainShardResponse__Output>): grpc.ClientUnaryCall;
  ExplainShard(argument: _quidditch_master_ExplainShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ExplainShardResponse__Output>): grpc.ClientUnaryCall;
  ExplainShard(argument: _quidditch_master_ExplainShardRequest, callback: grpc.requestCallback<_quidditch_master_ExplainShardResponse__Output>): grpc.ClientUnaryCall;
  explainShard(argument: _quidditch_master_ExplainShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ExplainShardResponse__Output>): grpc.ClientUnaryCall;
  explainShard(argument: _quidditch_master_ExplainShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ExplainShardResponse__Output>): grpc.ClientUnaryCall;
  explainShard(argument: _quidditch_master_ExplainShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ExplainShardResponse__Output>): grpc.ClientUnaryCall;
  explainShard(argument: _quidditch_master_ExplainShardRequest, callback: grpc.requestCallback<_quidditch_master_ExplainShardResponse__Output>): grpc.ClientUnaryCall;
  
  GetClusterSettings(argument: _quidditch_master_GetClusterSettingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  GetClusterSettings(argument: _quidditch_master_GetClusterSettingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_GetClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  GetClusterSettings(argument: _quidditch_master_GetClusterSettingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  GetClusterSettings(argument: _quidditch_master_GetClusterSettingsRequest, callback: grpc.requestCallback<_quidditch_master_GetClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  getClusterSettings(argument: _quidditch_master_GetClusterSettingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  getClusterSettings(argument: _quidditch_master_GetClusterSettingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_GetClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  getClusterSettings(argument: _quidditch_master_GetClusterSettingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_GetClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  getClusterSettings(argument: _quidditch_master_GetClusterSettingsRequest, callback: grpc.requestCallback<_quidditch_master_GetClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  
  ListDataNodes(argument: _quidditch_master_ListDataNodesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDataNodesResponse__Output>): grpc.ClientUnaryCall;
  ListDataNodes(argument: _quidditch_master_ListDataNodesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListDataNodesResponse__Output>): grpc.ClientUnaryCall;
  ListDataNodes(argument: _quidditch_master_ListDataNodesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDataNodesResponse__Output>): grpc.ClientUnaryCall;
  ListDataNodes(argument: _quidditch_master_ListDataNodesRequest, callback: grpc.requestCallback<_quidditch_master_ListDataNodesResponse__Output>): grpc.ClientUnaryCall;
  listDataNodes(argument: _quidditch_master_ListDataNodesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDataNodesResponse__Output>): grpc.ClientUnaryCall;
  listDataNodes(argument: _quidditch_master_ListDataNodesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListDataNodesResponse__Output>): grpc.ClientUnaryCall;
  listDataNodes(argument: _quidditch_master_ListDataNodesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDataNodesResponse__Output>): grpc.ClientUnaryCall;
  listDataNodes(argument: _quidditch_master_ListDataNodesRequest, callback: grpc.requestCallback<_quidditch_master_ListDataNodesResponse__Output>): grpc.ClientUnaryCall;
  
  ListDeletedIndices(argument: _quidditch_master_ListDeletedIndicesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDeletedIndicesResponse__Output>): grpc.ClientUnaryCall;
  ListDeletedIndices(argument: _quidditch_master_ListDeletedIndicesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListDeletedIndicesResponse__Output>): grpc.ClientUnaryCall;
  ListDeletedIndices(argument: _quidditch_master_ListDeletedIndicesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDeletedIndicesResponse__Output>): grpc.ClientUnaryCall;
  ListDeletedIndices(argument: _quidditch_master_ListDeletedIndicesRequest, callback: grpc.requestCallback<_quidditch_master_ListDeletedIndicesResponse__Output>): grpc.ClientUnaryCall;
  listDeletedIndices(argument: _quidditch_master_ListDeletedIndicesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDeletedIndicesResponse__Output>): grpc.ClientUnaryCall;
  listDeletedIndices(argument: _quidditch_master_ListDeletedIndicesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListDeletedIndicesResponse__Output>): grpc.ClientUnaryCall;
  listDeletedIndices(argument: _quidditch_master_ListDeletedIndicesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDeletedIndicesResponse__Output>): grpc.ClientUnaryCall;
  listDeletedIndices(argument: _quidditch_master_ListDeletedIndicesRequest, callback: grpc.requestCallback<_quidditch_master_ListDeletedIndicesResponse__Output>): grpc.ClientUnaryCall;
  
  ListIndices(argument: _quidditch_master_ListIndicesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListIndicesResponse__Output>): grpc.ClientUnaryCall;
  ListIndices(argument: _quidditch_master_ListIndicesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListIndicesResponse__Output>): grpc.ClientUnaryCall;
  ListIndices(argument: _quidditch_master_ListIndicesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListIndicesResponse__Output>): grpc.ClientUnaryCall;
  ListIndices(argument: _quidditch_master_ListIndicesRequest, callback: grpc.requestCallback<_quidditch_master_ListIndicesResponse__Output>): grpc.ClientUnaryCall;
  listIndices(argument: _quidditch_master_ListIndicesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListIndicesResponse__Output>): grpc.ClientUnaryCall;
  listIndices(argument: _quidditch_master_ListIndicesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListIndicesResponse__Output>): grpc.ClientUnaryCall;
  listIndices(argument: _quidditch_master_ListIndicesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListIndicesResponse__Output>): grpc.ClientUnaryCall;
  listIndices(argument: _quidditch_master_ListIndicesRequest, callback: grpc.requestCallback<_quidditch_master_ListIndicesResponse__Output>): grpc.ClientUnaryCall;
  
  ListMoves(argument: _quidditch_master_ListMovesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  ListMoves(argument: _quidditch_master_ListMovesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  ListMoves(argument: _quidditch_master_ListMovesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  ListMoves(argument: _quidditch_master_ListMovesRequest, callback: grpc.requestCallback<_quidditch_master_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  listMoves(argument: _quidditch_master_ListMovesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  listMoves(argument: _quidditch_master_ListMovesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  listMoves(argument: _quidditch_master_ListMovesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  listMoves(argument: _quidditch_master_ListMovesRequest, callback: grpc.requestCallback<_quidditch_master_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  
  ListNodeIntents(argument: _quidditch_master_ListNodeIntentsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListNodeIntentsResponse__Output>): grpc.ClientUnaryCall;
  ListNodeIntents(argument: _quidditch_master_ListNodeIntentsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListNodeIntentsResponse__Output>): grpc.ClientUnaryCall;
  ListNodeIntents(argument: _quidditch_master_ListNodeIntentsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListNodeIntentsResponse__Output>): grpc.ClientUnaryCall;
  ListNodeIntents(argument: _quidditch_master_ListNodeIntentsRequest, callback: grpc.requestCallback<_quidditch_master_ListNodeIntentsResponse__Output>): grpc.ClientUnaryCall;
  listNodeIntents(argument: _quidditch_master_ListNodeIntentsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListNodeIntentsResponse__Output>): grpc.ClientUnaryCall;
  listNodeIntents(argument: _quidditch_master_ListNodeIntentsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListNodeIntentsResponse__Output>): grpc.ClientUnaryCall;
  listNodeIntents(argument: _quidditch_master_ListNodeIntentsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListNodeIntentsResponse__Output>): grpc.ClientUnaryCall;
  listNodeIntents(argument: _quidditch_master_ListNodeIntentsRequest, callback: grpc.requestCallback<_quidditch_master_ListNodeIntentsResponse__Output>): grpc.ClientUnaryCall;
  
  ListRecoveries(argument: _quidditch_master_ListRecoveriesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListRecoveriesResponse__Output>): grpc.ClientUnaryCall;
  ListRecoveries(argument: _quidditch_master_ListRecoveriesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListRecoveriesResponse__Output>): grpc.ClientUnaryCall;
  ListRecoveries(argument: _quidditch_master_ListRecoveriesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListRecoveriesResponse__Output>): grpc.ClientUnaryCall;
  ListRecoveries(argument: _quidditch_master_ListRecoveriesRequest, callback: grpc.requestCallback<_quidditch_master_ListRecoveriesResponse__Output>): grpc.ClientUnaryCall;
  listRecoveries(argument: _quidditch_master_ListRecoveriesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListRecoveriesResponse__Output>): grpc.ClientUnaryCall;
  listRecoveries(argument: _quidditch_master_ListRecoveriesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListRecoveriesResponse__Output>): grpc.ClientUnaryCall;
  listRecoveries(argument: _quidditch_master_ListRecoveriesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListRecoveriesResponse__Output>): grpc.ClientUnaryCall;
  listRecoveries(argument: _quidditch_master_ListRecoveriesRequest, callback: grpc.requestCallback<_quidditch_master_ListRecoveriesResponse__Output>): grpc.ClientUnaryCall;
  
  ListSettingsHistory(argument: _quidditch_master_ListSettingsHistoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSettingsHistoryResponse__Output>): grpc.ClientUnaryCall;
  ListSettingsHistory(argument: _quidditch_master_ListSettingsHistoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListSettingsHistoryResponse__Output>): grpc.ClientUnaryCall;
  ListSettingsHistory(argument: _quidditch_master_ListSettingsHistoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSettingsHistoryResponse__Output>): grpc.ClientUnaryCall;
  ListSettingsHistory(argument: _quidditch_master_ListSettingsHistoryRequest, callback: grpc.requestCallback<_quidditch_master_ListSettingsHistoryResponse__Output>): grpc.ClientUnaryCall;
  listSettingsHistory(argument: _quidditch_master_ListSettingsHistoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSettingsHistoryResponse__Output>): grpc.ClientUnaryCall;
  listSettingsHistory(argument: _quidditch_master_ListSettingsHistoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListSettingsHistoryResponse__Output>): grpc.ClientUnaryCall;
  listSettingsHistory(argument: _quidditch_master_ListSettingsHistoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListSettingsHistoryResponse__Output>): grpc.ClientUnaryCall;
  listSettingsHistory(argument: _quidditch_master_ListSettingsHistoryRequest, callback: grpc.requestCallback<_quidditch_master_ListSettingsHistoryResponse__Output>): grpc.ClientUnaryCall;
  
  ListShardFigures(argument: _quidditch_master_ListShardFiguresRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListShardFiguresResponse__Output>): grpc.ClientUnaryCall;
  ListShardFigures(argument: _quidditch_master_ListShardFiguresRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListShardFiguresResponse__Output>): grpc.ClientUnaryCall;
  ListShardFigures(argument: _quidditch_master_ListShardFiguresRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListShardFiguresResponse__Output>): grpc.ClientUnaryCall;
  ListShardFigures(argument: _quidditch_master_ListShardFiguresRequest, callback: grpc.requestCallback<_quidditch_master_ListShardFiguresResponse__Output>): grpc.ClientUnaryCall;
  listShardFigures(argument: _quidditch_master_ListShardFiguresRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListShardFiguresResponse__Output>): grpc.ClientUnaryCall;
  listShardFigures(argument: _quidditch_master_ListShardFiguresRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListShardFiguresResponse__Output>): grpc.ClientUnaryCall;
  listShardFigures(argument: _quidditch_master_ListShardFiguresRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListShardFiguresResponse__Output>): grpc.ClientUnaryCall;
  listShardFigures(argument: _quidditch_master_ListShardFiguresRequest, callback: grpc.requestCallback<_quidditch_master_ListShardFiguresResponse__Output>): grpc.ClientUnaryCall;
  
  OpenIndex(argument: _quidditch_master_OpenIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_OpenIndexResponse__Output>): grpc.ClientUnaryCall;
  OpenIndex(argument: _quidditch_master_OpenIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_OpenIndexResponse__Output>): grpc.ClientUnaryCall;
  OpenIndex(argument: _quidditch_master_OpenIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_OpenIndexResponse__Output>): grpc.ClientUnaryCall;
  OpenIndex(argument: _quidditch_master_OpenIndexRequest, callback: grpc.requestCallback<_quidditch_master_OpenIndexResponse__Output>): grpc.ClientUnaryCall;
  openIndex(argument: _quidditch_master_OpenIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_OpenIndexResponse__Output>): grpc.ClientUnaryCall;
  openIndex(argument: _quidditch_master_OpenIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_OpenIndexResponse__Output>): grpc.ClientUnaryCall;
  openIndex(argument: _quidditch_master_OpenIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_OpenIndexResponse__Output>): grpc.ClientUnaryCall;
  openIndex(argument: _quidditch_master_OpenIndexRequest, callback: grpc.requestCallback<_quidditch_master_OpenIndexResponse__Output>): grpc.ClientUnaryCall;
  
  PlanAllocation(argument: _quidditch_master_PlanAllocationRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PlanAllocationResponse__Output>): grpc.ClientUnaryCall;
  PlanAllocation(argument: _quidditch_master_PlanAllocationRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_PlanAllocationResponse__Output>): grpc.ClientUnaryCall;
  PlanAllocation(argument: _quidditch_master_PlanAllocationRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PlanAllocationResponse__Output>): grpc.ClientUnaryCall;
  PlanAllocation(argument: _quidditch_master_PlanAllocationRequest, callback: grpc.requestCallback<_quidditch_master_PlanAllocationResponse__Output>): grpc.ClientUnaryCall;
  planAllocation(argument: _quidditch_master_PlanAllocationRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PlanAllocationResponse__Output>): grpc.ClientUnaryCall;
  planAllocation(argument: _quidditch_master_PlanAllocationRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_PlanAllocationResponse__Output>): grpc.ClientUnaryCall;
  planAllocation(argument: _quidditch_master_PlanAllocationRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PlanAllocationResponse__Output>): grpc.ClientUnaryCall;
  planAllocation(argument: _quidditch_master_PlanAllocationRequest, callback: grpc.requestCallback<_quidditch_master_PlanAllocationResponse__Output>): grpc.ClientUnaryCall;
  
  PurgeIndex(argument: _quidditch_master_PurgeIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PurgeIndexResponse__Output>): grpc.ClientUnaryCall;
  PurgeIndex(argument: _quidditch_master_PurgeIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_PurgeIndexResponse__Output>): grpc.ClientUnaryCall;
  PurgeIndex(argument: _quidditch_master_PurgeIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PurgeIndexResponse__Output>): grpc.ClientUnaryCall;
  PurgeIndex(argument: _quidditch_master_PurgeIndexRequest, callback: grpc.requestCallback<_quidditch_master_PurgeIndexResponse__Output>): grpc.ClientUnaryCall;
  purgeIndex(argument: _quidditch_master_PurgeIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PurgeIndexResponse__Output>): grpc.ClientUnaryCall;
  purgeIndex(argument: _quidditch_master_PurgeIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_PurgeIndexResponse__Output>): grpc.ClientUnaryCall;
  purgeIndex(argument: _quidditch_master_PurgeIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PurgeIndexResponse__Output>): grpc.ClientUnaryCall;
  purgeIndex(argument: _quidditch_master_PurgeIndexRequest, callback: grpc.requestCallback<_quidditch_master_PurgeIndexResponse__Output>): grpc.ClientUnaryCall;
  
  RemoveNode(argument: _quidditch_master_RemoveNodeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RemoveNodeResponse__Output>): grpc.ClientUnaryCall;
  RemoveNode(argument: _quidditch_master_RemoveNodeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RemoveNodeResponse__Output>): grpc.ClientUnaryCall;
  RemoveNode(argument: _quidditch_master_RemoveNodeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RemoveNodeResponse__Output>): grpc.ClientUnaryCall;
  RemoveNode(argument: _quidditch_master_RemoveNodeRequest, callback: grpc.requestCallback<_quidditch_master_RemoveNodeResponse__Output>): grpc.ClientUnaryCall;
  removeNode(argument: _quidditch_master_RemoveNodeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RemoveNodeResponse__Output>): grpc.ClientUnaryCall;
  removeNode(argument: _quidditch_master_RemoveNodeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RemoveNodeResponse__Output>): grpc.ClientUnaryCall;
  removeNode(argument: _quidditch_master_RemoveNodeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RemoveNodeResponse__Output>): grpc.ClientUnaryCall;
  removeNode(argument: _quidditch_master_RemoveNodeRequest, callback: grpc.requestCallback<_quidditch_master_RemoveNodeResponse__Output>): grpc.ClientUnaryCall;
  
  Reroute(argument: _quidditch_master_RerouteRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RerouteResponse__Output>): grpc.ClientUnaryCall;
  Reroute(argument: _quidditch_master_RerouteRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RerouteResponse__Output>): grpc.ClientUnaryCall;
  Reroute(argument: _quidditch_master_RerouteRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RerouteResponse__Output>): grpc.ClientUnaryCall;
  Reroute(argument: _quidditch_master_RerouteRequest, callback: grpc.requestCallback<_quidditch_master_RerouteResponse__Output>): grpc.ClientUnaryCall;
  reroute(argument: _quidditch_master_RerouteRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RerouteResponse__Output>): grpc.ClientUnaryCall;
  reroute(argument: _quidditch_master_RerouteRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RerouteResponse__Output>): grpc.ClientUnaryCall;
  reroute(argument: _quidditch_master_RerouteRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RerouteResponse__Output>): grpc.ClientUnaryCall;
  reroute(argument: _quidditch_master_RerouteRequest, callback: grpc.requestCallback<_quidditch_master_RerouteResponse__Output>): grpc.ClientUnaryCall;
  
  RetryFailed(argument: _quidditch_master_RetryFailedRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RetryFailedResponse__Output>): grpc.ClientUnaryCall;
  RetryFailed(argument: _quidditch_master_RetryFailedRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RetryFailedResponse__Output>): grpc.ClientUnaryCall;
  RetryFailed(argument: _quidditch_master_RetryFailedRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RetryFailedResponse__Output>): grpc.ClientUnaryCall;
  RetryFailed(argument: _quidditch_master_RetryFailedRequest, callback: grpc.requestCallback<_quidditch_master_RetryFailedResponse__Output>): grpc.ClientUnaryCall;
  retryFailed(argument: _quidditch_master_RetryFailedRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RetryFailedResponse__Output>): grpc.ClientUnaryCall;
  retryFailed(argument: _quidditch_master_RetryFailedRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RetryFailedResponse__Output>): grpc.ClientUnaryCall;
  retryFailed(argument: _quidditch_master_RetryFailedRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RetryFailedResponse__Output>): grpc.ClientUnaryCall;
  retryFailed(argument: _quidditch_master_RetryFailedRequest, callback: grpc.requestCallback<_quidditch_master_RetryFailedResponse__Output>): grpc.ClientUnaryCall;
  
  RevertSettings(argument: _quidditch_master_RevertSettingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  RevertSettings(argument: _quidditch_master_RevertSettingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  RevertSettings(argument: _quidditch_master_RevertSettingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  RevertSettings(argument: _quidditch_master_RevertSettingsRequest, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  revertSettings(argument: _quidditch_master_RevertSettingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  revertSettings(argument: _quidditch_master_RevertSettingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  revertSettings(argument: _quidditch_master_RevertSettingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  revertSettings(argument: _quidditch_master_RevertSettingsRequest, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  
  SafeToRestart(argument: _quidditch_master_SafeToRestartRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SafeToRestartResponse__Output>): grpc.ClientUnaryCall;
  SafeToRestart(argument: _quidditch_master_SafeToRestartRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SafeToRestartResponse__Output>): grpc.ClientUnaryCall;
  SafeToRestart(argument: _quidditch_master_SafeToRestartRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SafeToRestartResponse__Output>): grpc.ClientUnaryCall;
  SafeToRestart(argument: _quidditch_master_SafeToRestartRequest, callback: grpc.requestCallback<_quidditch_master_SafeToRestartResponse__Output>): grpc.ClientUnaryCall;
  safeToRestart(argument: _quidditch_master_SafeToRestartRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SafeToRestartResponse__Output>): grpc.ClientUnaryCall;
  safeToRestart(argument: _quidditch_master_SafeToRestartRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SafeToRestartResponse__Output>): grpc.ClientUnaryCall;
  safeToRestart(argument: _quidditch_master_SafeToRestartRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SafeToRestartResponse__Output>): grpc.ClientUnaryCall;
  safeToRestart(argument: _quidditch_master_SafeToRestartRequest, callback: grpc.requestCallback<_quidditch_master_SafeToRestartResponse__Output>): grpc.ClientUnaryCall;
  
  SetExpiringSettings(argument: _quidditch_master_SetExpiringSettingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  SetExpiringSettings(argument: _quidditch_master_SetExpiringSettingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  SetExpiringSettings(argument: _quidditch_master_SetExpiringSettingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  SetExpiringSettings(argument: _quidditch_master_SetExpiringSettingsRequest, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  setExpiringSettings(argument: _quidditch_master_SetExpiringSettingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  setExpiringSettings(argument: _quidditch_master_SetExpiringSettingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  setExpiringSettings(argument: _quidditch_master_SetExpiringSettingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  setExpiringSettings(argument: _quidditch_master_SetExpiringSettingsRequest, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  
  SetNodeIntent(argument: _quidditch_master_SetNodeIntentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SetNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  SetNodeIntent(argument: _quidditch_master_SetNodeIntentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SetNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  SetNodeIntent(argument: _quidditch_master_SetNodeIntentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SetNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  SetNodeIntent(argument: _quidditch_master_SetNodeIntentRequest, callback: grpc.requestCallback<_quidditch_master_SetNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  setNodeIntent(argument: _quidditch_master_SetNodeIntentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SetNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  setNodeIntent(argument: _quidditch_master_SetNodeIntentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_SetNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  setNodeIntent(argument: _quidditch_master_SetNodeIntentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_SetNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  setNodeIntent(argument: _quidditch_master_SetNodeIntentRequest, callback: grpc.requestCallback<_quidditch_master_SetNodeIntentResponse__Output>): grpc.ClientUnaryCall;
  
  UndeleteIndex(argument: _quidditch_master_UndeleteIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UndeleteIndexResponse__Output>): grpc.ClientUnaryCall;
  UndeleteIndex(argument: _quidditch_master_UndeleteIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UndeleteIndexResponse__Output>): grpc.ClientUnaryCall;
  UndeleteIndex(argument: _quidditch_master_UndeleteIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UndeleteIndexResponse__Output>): grpc.ClientUnaryCall;
  UndeleteIndex(argument: _quidditch_master_UndeleteIndexRequest, callback: grpc.requestCallback<_quidditch_master_UndeleteIndexResponse__Output>): grpc.ClientUnaryCall;
  undeleteIndex(argument: _quidditch_master_UndeleteIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UndeleteIndexResponse__Output>): grpc.ClientUnaryCall;
  undeleteIndex(argument: _quidditch_master_UndeleteIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UndeleteIndexResponse__Output>): grpc.ClientUnaryCall;
  undeleteIndex(argument: _quidditch_master_UndeleteIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UndeleteIndexResponse__Output>): grpc.ClientUnaryCall;
  undeleteIndex(argument: _quidditch_master_UndeleteIndexRequest, callback: grpc.requestCallback<_quidditch_master_UndeleteIndexResponse__Output>): grpc.ClientUnaryCall;
  
  UpdateClusterSettings(argument: _quidditch_master_UpdateClusterSettingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  UpdateClusterSettings(argument: _quidditch_master_UpdateClusterSettingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  UpdateClusterSettings(argument: _quidditch_master_UpdateClusterSettingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  UpdateClusterSettings(argument: _quidditch_master_UpdateClusterSettingsRequest, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  updateClusterSettings(argument: _quidditch_master_UpdateClusterSettingsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  updateClusterSettings(argument: _quidditch_master_UpdateClusterSettingsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  updateClusterSettings(argument: _quidditch_master_UpdateClusterSettingsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  updateClusterSettings(argument: _quidditch_master_UpdateClusterSettingsRequest, callback: grpc.requestCallback<_quidditch_master_UpdateClusterSettingsResponse__Output>): grpc.ClientUnaryCall;
  
  WatchDrain(argument: _quidditch_master_WatchDrainRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_quidditch_master_WatchDrainResponse__Output>;
  WatchDrain(argument: _quidditch_master_WatchDrainRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_quidditch_master_WatchDrainResponse__Output>;
  watchDrain(argument: _quidditch_master_WatchDrainRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_quidditch_master_WatchDrainResponse__Output>;
  watchDrain(argument: _quidditch_master_WatchDrainRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_quidditch_master_WatchDrainResponse__Output>;
  
}

export interface AllocationAdminHandlers extends grpc.UntypedServiceImplementation {
  AdoptAllIndices: grpc.handleUnaryCall<_quidditch_master_AdoptAllIndicesRequest__Output, _quidditch_master_AdoptAllIndicesResponse>;
  
  AdoptIndex: grpc.handleUnaryCall<_quidditch_master_AdoptIndexRequest__Output, _quidditch_master_AdoptIndexResponse>;
  
  ApplyPlan: grpc.handleUnaryCall<_quidditch_master_ApplyPlanRequest__Output, _quidditch_master_ApplyPlanResponse>;
  
  ClearNodeIntent: grpc.handleUnaryCall<_quidditch_master_ClearNodeIntentRequest__Output, _quidditch_master_ClearNodeIntentResponse>;
  
  CloseIndex: grpc.handleUnaryCall<_quidditch_master_CloseIndexRequest__Output, _quidditch_master_CloseIndexResponse>;
  
  DiscardIndex: grpc.handleUnaryCall<_quidditch_master_DiscardIndexRequest__Output, _quidditch_master_DiscardIndexResponse>;
  
  ExplainShard: grpc.handleUnaryCall<_quidditch_master_ExplainShardRequest__Output, _quidditch_master_ExplainShardResponse>;
  
  GetClusterSettings: grpc.handleUnaryCall<_quidditch_master_GetClusterSettingsRequest__Output, _quidditch_master_GetClusterSettingsResponse>;
  
  ListDataNodes: grpc.handleUnaryCall<_quidditch_master_ListDataNodesRequest__Output, _quidditch_master_ListDataNodesResponse>;
  
  ListDeletedIndices: grpc.handleUnaryCall<_quidditch_master_ListDeletedIndicesRequest__Output, _quidditch_master_ListDeletedIndicesResponse>;
  
  ListIndices: grpc.handleUnaryCall<_quidditch_master_ListIndicesRequest__Output, _quidditch_master_ListIndicesResponse>;
  
  ListMoves: grpc.handleUnaryCall<_quidditch_master_ListMovesRequest__Output, _quidditch_master_ListMovesResponse>;
  
  ListNodeIntents: grpc.handleUnaryCall<_quidditch_master_ListNodeIntentsRequest__Output, _quidditch_master_ListNodeIntentsResponse>;
  
  ListRecoveries: grpc.handleUnaryCall<_quidditch_master_ListRecoveriesRequest__Output, _quidditch_master_ListRecoveriesResponse>;
  
  ListSettingsHistory: grpc.handleUnaryCall<_quidditch_master_ListSettingsHistoryRequest__Output, _quidditch_master_ListSettingsHistoryResponse>;
  
  ListShardFigures: grpc.handleUnaryCall<_quidditch_master_ListShardFiguresRequest__Output, _quidditch_master_ListShardFiguresResponse>;
  
  OpenIndex: grpc.handleUnaryCall<_quidditch_master_OpenIndexRequest__Output, _quidditch_master_OpenIndexResponse>;
  
  PlanAllocation: grpc.handleUnaryCall<_quidditch_master_PlanAllocationRequest__Output, _quidditch_master_PlanAllocationResponse>;
  
  PurgeIndex: grpc.handleUnaryCall<_quidditch_master_PurgeIndexRequest__Output, _quidditch_master_PurgeIndexResponse>;
  
  RemoveNode: grpc.handleUnaryCall<_quidditch_master_RemoveNodeRequest__Output, _quidditch_master_RemoveNodeResponse>;
  
  Reroute: grpc.handleUnaryCall<_quidditch_master_RerouteRequest__Output, _quidditch_master_RerouteResponse>;
  
  RetryFailed: grpc.handleUnaryCall<_quidditch_master_RetryFailedRequest__Output, _quidditch_master_RetryFailedResponse>;
  
  RevertSettings: grpc.handleUnaryCall<_quidditch_master_RevertSettingsRequest__Output, _quidditch_master_UpdateClusterSettingsResponse>;
  
  SafeToRestart: grpc.handleUnaryCall<_quidditch_master_SafeToRestartRequest__Output, _quidditch_master_SafeToRestartResponse>;
  
  SetExpiringSettings: grpc.handleUnaryCall<_quidditch_master_SetExpiringSettingsRequest__Output, _quidditch_master_UpdateClusterSettingsResponse>;
  
  SetNodeIntent: grpc.handleUnaryCall<_quidditch_master_SetNodeIntentRequest__Output, _quidditch_master_SetNodeIntentResponse>;
  
  UndeleteIndex: grpc.handleUnaryCall<_quidditch_master_UndeleteIndexRequest__Output, _quidditch_master_UndeleteIndexResponse>;
  
  UpdateClusterSettings: grpc.handleUnaryCall<_quidditch_master_UpdateClusterSettingsRequest__Output, _quidditch_master_UpdateClusterSettingsResponse>;
  
  WatchDrain: grpc.handleServerStreamingCall<_quidditch_master_WatchDrainRequest__Output, _quidditch_master_WatchDrainResponse>;
  
}

export interface AllocationAdminDefinition extends grpc.ServiceDefinition {
  AdoptAllIndices: MethodDefinition<_quidditch_master_AdoptAllIndicesRequest, _quidditch_master_AdoptAllIndicesResponse, _quidditch_master_AdoptAllIndicesRequest__Output, _quidditch_master_AdoptAllIndicesResponse__Output>
  AdoptIndex: MethodDefinition<_quidditch_master_AdoptIndexRequest, _quidditch_master_AdoptIndexResponse, _quidditch_master_AdoptIndexRequest__Output, _quidditch_master_AdoptIndexResponse__Output>
  ApplyPlan: MethodDefinition<_quidditch_master_ApplyPlanRequest, _quidditch_master_ApplyPlanResponse, _quidditch_master_ApplyPlanRequest__Output, _quidditch_master_ApplyPlanResponse__Output>
  ClearNodeIntent: MethodDefinition<_quidditch_master_ClearNodeIntentRequest, _quidditch_master_ClearNodeIntentResponse, _quidditch_master_ClearNodeIntentRequest__Output, _quidditch_master_ClearNodeIntentResponse__Output>
  CloseIndex: MethodDefinition<_quidditch_master_CloseIndexRequest, _quidditch_master_CloseIndexResponse, _quidditch_master_CloseIndexRequest__Output, _quidditch_master_CloseIndexResponse__Output>
  DiscardIndex: MethodDefinition<_quidditch_master_DiscardIndexRequest, _quidditch_master_DiscardIndexResponse, _quidditch_master_DiscardIndexRequest__Output, _quidditch_master_DiscardIndexResponse__Output>
  ExplainShard: MethodDefinition<_quidditch_master_ExplainShardRequest, _quidditch_master_ExplainShardResponse, _quidditch_master_ExplainShardRequest__Output, _quidditch_master_ExplainShardResponse__Output>
  GetClusterSettings: MethodDefinition<_quidditch_master_GetClusterSettingsRequest, _quidditch_master_GetClusterSettingsResponse, _quidditch_master_GetClusterSettingsRequest__Output, _quidditch_master_GetClusterSettingsResponse__Output>
  ListDataNodes: MethodDefinition<_quidditch_master_ListDataNodesRequest, _quidditch_master_ListDataNodesResponse, _quidditch_master_ListDataNodesRequest__Output, _quidditch_master_ListDataNodesResponse__Output>
  ListDeletedIndices: MethodDefinition<_quidditch_master_ListDeletedIndicesRequest, _quidditch_master_ListDeletedIndicesResponse, _quidditch_master_ListDeletedIndicesRequest__Output, _quidditch_master_ListDeletedIndicesResponse__Output>
  ListIndices: MethodDefinition<_quidditch_master_ListIndicesRequest, _quidditch_master_ListIndicesResponse, _quidditch_master_ListIndicesRequest__Output, _quidditch_master_ListIndicesResponse__Output>
  ListMoves: MethodDefinition<_quidditch_master_ListMovesRequest, _quidditch_master_ListMovesResponse, _quidditch_master_ListMovesRequest__Output, _quidditch_master_ListMovesResponse__Output>
  ListNodeIntents: MethodDefinition<_quidditch_master_ListNodeIntentsRequest, _quidditch_master_ListNodeIntentsResponse, _quidditch_master_ListNodeIntentsRequest__Output, _quidditch_master_ListNodeIntentsResponse__Output>
  ListRecoveries: MethodDefinition<_quidditch_master_ListRecoveriesRequest, _quidditch_master_ListRecoveriesResponse, _quidditch_master_ListRecoveriesRequest__Output, _quidditch_master_ListRecoveriesResponse__Output>
  ListSettingsHistory: MethodDefinition<_quidditch_master_ListSettingsHistoryRequest, _quidditch_master_ListSettingsHistoryResponse, _quidditch_master_ListSettingsHistoryRequest__Output, _quidditch_master_ListSettingsHistoryResponse__Output>
  ListShardFigures: MethodDefinition<_quidditch_master_ListShardFiguresRequest, _quidditch_master_ListShardFiguresResponse, _quidditch_master_ListShardFiguresRequest__Output, _quidditch_master_ListShardFiguresResponse__Output>
  OpenIndex: MethodDefinition<_quidditch_master_OpenIndexRequest, _quidditch_master_OpenIndexResponse, _quidditch_master_OpenIndexRequest__Output, _quidditch_master_OpenIndexResponse__Output>
  PlanAllocation: MethodDefinition<_quidditch_master_PlanAllocationRequest, _quidditch_master_PlanAllocationResponse, _quidditch_master_PlanAllocationRequest__Output, _quidditch_master_PlanAllocationResponse__Output>
  PurgeIndex: MethodDefinition<_quidditch_master_PurgeIndexRequest, _quidditch_master_PurgeIndexResponse, _quidditch_master_PurgeIndexRequest__Output, _quidditch_master_PurgeIndexResponse__Output>
  RemoveNode: MethodDefinition<_quidditch_master_RemoveNodeRequest, _quidditch_master_RemoveNodeResponse, _quidditch_master_RemoveNodeRequest__Output, _quidditch_master_RemoveNodeResponse__Output>
  Reroute: MethodDefinition<_quidditch_master_RerouteRequest, _quidditch_master_RerouteResponse, _quidditch_master_RerouteRequest__Output, _quidditch_master_RerouteResponse__Output>
  RetryFailed: MethodDefinition<_quidditch_master_RetryFailedRequest, _quidditch_master_RetryFailedResponse, _quidditch_master_RetryFailedRequest__Output, _quidditch_master_RetryFailedResponse__Output>
  RevertSettings: MethodDefinition<_quidditch_master_RevertSettingsRequest, _quidditch_master_UpdateClusterSettingsResponse, _quidditch_master_RevertSettingsRequest__Output, _quidditch_master_UpdateClusterSettingsResponse__Output>
  SafeToRestart: MethodDefinition<_quidditch_master_SafeToRestartRequest, _quidditch_master_SafeToRestartResponse, _quidditch_master_SafeToRestartRequest__Output, _quidditch_master_SafeToRestartResponse__Output>
  SetExpiringSettings: MethodDefinition<_quidditch_master_SetExpiringSettingsRequest, _quidditch_master_UpdateClusterSettingsResponse, _quidditch_master_SetExpiringSettingsRequest__Output, _quidditch_master_UpdateClusterSettingsResponse__Output>
  SetNodeIntent: MethodDefinition<_quidditch_master_SetNodeIntentRequest, _quidditch_master_SetNodeIntentResponse, _quidditch_master_SetNodeIntentRequest__Output, _quidditch_master_SetNodeIntentResponse__Output>
  UndeleteIndex: MethodDefinition<_quidditch_master_UndeleteIndexRequest, _quidditch_master_UndeleteIndexResponse, _quidditch_master_UndeleteIndexRequest__Output, _quidditch_master_UndeleteIndexResponse__Output>
  UpdateClusterSettings: MethodDefinition<_quidditch_master_UpdateClusterSettingsRequest, _quidditch_master_UpdateClusterSettingsResponse, _quidditch_master_UpdateClusterSettingsRequest__Output, _quidditch_master_UpdateClusterSettingsResponse__Output>
  WatchDrain: MethodDefinition<_quidditch_master_WatchDrainRequest, _quidditch_master_WatchDrainResponse, _quidditch_master_WatchDrainRequest__Output, _quidditch_master_WatchDrainResponse__Output>
}
