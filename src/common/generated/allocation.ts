import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { Timestamp as _google_protobuf_Timestamp, Timestamp__Output as _google_protobuf_Timestamp__Output } from './google/protobuf/Timestamp.js';
import type { AddGuessedFieldsRequest as _quidditch_master_AddGuessedFieldsRequest, AddGuessedFieldsRequest__Output as _quidditch_master_AddGuessedFieldsRequest__Output } from './quidditch/master/AddGuessedFieldsRequest.js';
import type { AddGuessedFieldsResponse as _quidditch_master_AddGuessedFieldsResponse, AddGuessedFieldsResponse__Output as _quidditch_master_AddGuessedFieldsResponse__Output } from './quidditch/master/AddGuessedFieldsResponse.js';
import type { AdoptAllIndicesRequest as _quidditch_master_AdoptAllIndicesRequest, AdoptAllIndicesRequest__Output as _quidditch_master_AdoptAllIndicesRequest__Output } from './quidditch/master/AdoptAllIndicesRequest.js';
import type { AdoptAllIndicesResponse as _quidditch_master_AdoptAllIndicesResponse, AdoptAllIndicesResponse__Output as _quidditch_master_AdoptAllIndicesResponse__Output } from './quidditch/master/AdoptAllIndicesResponse.js';
import type { AdoptIndexRequest as _quidditch_master_AdoptIndexRequest, AdoptIndexRequest__Output as _quidditch_master_AdoptIndexRequest__Output } from './quidditch/master/AdoptIndexRequest.js';
import type { AdoptIndexResponse as _quidditch_master_AdoptIndexResponse, AdoptIndexResponse__Output as _quidditch_master_AdoptIndexResponse__Output } from './quidditch/master/AdoptIndexResponse.js';
import type { AdoptedShard as _quidditch_master_AdoptedShard, AdoptedShard__Output as _quidditch_master_AdoptedShard__Output } from './quidditch/master/AdoptedShard.js';
import type { AdvisedChange as _quidditch_master_AdvisedChange, AdvisedChange__Output as _quidditch_master_AdvisedChange__Output } from './quidditch/master/AdvisedChange.js';
import type { AliasOptions as _quidditch_master_AliasOptions, AliasOptions__Output as _quidditch_master_AliasOptions__Output } from './quidditch/master/AliasOptions.js';
import type { AllocatePrimaryCommand as _quidditch_master_AllocatePrimaryCommand, AllocatePrimaryCommand__Output as _quidditch_master_AllocatePrimaryCommand__Output } from './quidditch/master/AllocatePrimaryCommand.js';
import type { AllocateReplicaCommand as _quidditch_master_AllocateReplicaCommand, AllocateReplicaCommand__Output as _quidditch_master_AllocateReplicaCommand__Output } from './quidditch/master/AllocateReplicaCommand.js';
import type { AllocateShardRequest as _quidditch_master_AllocateShardRequest, AllocateShardRequest__Output as _quidditch_master_AllocateShardRequest__Output } from './quidditch/master/AllocateShardRequest.js';
import type { AllocateShardResponse as _quidditch_master_AllocateShardResponse, AllocateShardResponse__Output as _quidditch_master_AllocateShardResponse__Output } from './quidditch/master/AllocateShardResponse.js';
import type { AllocationAdminClient as _quidditch_master_AllocationAdminClient, AllocationAdminDefinition as _quidditch_master_AllocationAdminDefinition } from './quidditch/master/AllocationAdmin.js';
import type { AllocationAdvice as _quidditch_master_AllocationAdvice, AllocationAdvice__Output as _quidditch_master_AllocationAdvice__Output } from './quidditch/master/AllocationAdvice.js';
import type { AllocationDecision as _quidditch_master_AllocationDecision, AllocationDecision__Output as _quidditch_master_AllocationDecision__Output } from './quidditch/master/AllocationDecision.js';
import type { AllocationPlan as _quidditch_master_AllocationPlan, AllocationPlan__Output as _quidditch_master_AllocationPlan__Output } from './quidditch/master/AllocationPlan.js';
import type { ApplyPlanRequest as _quidditch_master_ApplyPlanRequest, ApplyPlanRequest__Output as _quidditch_master_ApplyPlanRequest__Output } from './quidditch/master/ApplyPlanRequest.js';
import type { ApplyPlanResponse as _quidditch_master_ApplyPlanResponse, ApplyPlanResponse__Output as _quidditch_master_ApplyPlanResponse__Output } from './quidditch/master/ApplyPlanResponse.js';
import type { AttributeValue as _quidditch_master_AttributeValue, AttributeValue__Output as _quidditch_master_AttributeValue__Output } from './quidditch/master/AttributeValue.js';
import type { BusyShard as _quidditch_master_BusyShard, BusyShard__Output as _quidditch_master_BusyShard__Output } from './quidditch/master/BusyShard.js';
import type { CancelCopyCommand as _quidditch_master_CancelCopyCommand, CancelCopyCommand__Output as _quidditch_master_CancelCopyCommand__Output } from './quidditch/master/CancelCopyCommand.js';
import type { ClearNodeIntentRequest as _quidditch_master_ClearNodeIntentRequest, ClearNodeIntentRequest__Output as _quidditch_master_ClearNodeIntentRequest__Output } from './quidditch/master/ClearNodeIntentRequest.js';
import type { ClearNodeIntentResponse as _quidditch_master_ClearNodeIntentResponse, ClearNodeIntentResponse__Output as _quidditch_master_ClearNodeIntentResponse__Output } from './quidditch/master/ClearNodeIntentResponse.js';
import type { CloseIndexRequest as _quidditch_master_CloseIndexRequest, CloseIndexRequest__Output as _quidditch_master_CloseIndexRequest__Output } from './quidditch/master/CloseIndexRequest.js';
import type { CloseIndexResponse as _quidditch_master_CloseIndexResponse, CloseIndexResponse__Output as _quidditch_master_CloseIndexResponse__Output } from './quidditch/master/CloseIndexResponse.js';
import type { ClusterSetting as _quidditch_master_ClusterSetting, ClusterSetting__Output as _quidditch_master_ClusterSetting__Output } from './quidditch/master/ClusterSetting.js';
import type { ClusterStateChange as _quidditch_master_ClusterStateChange, ClusterStateChange__Output as _quidditch_master_ClusterStateChange__Output } from './quidditch/master/ClusterStateChange.js';
import type { ClusterStateEvent as _quidditch_master_ClusterStateEvent, ClusterStateEvent__Output as _quidditch_master_ClusterStateEvent__Output } from './quidditch/master/ClusterStateEvent.js';
import type { ClusterStateResponse as _quidditch_master_ClusterStateResponse, ClusterStateResponse__Output as _quidditch_master_ClusterStateResponse__Output } from './quidditch/master/ClusterStateResponse.js';
import type { CompressionSettings as _quidditch_master_CompressionSettings, CompressionSettings__Output as _quidditch_master_CompressionSettings__Output } from './quidditch/master/CompressionSettings.js';
import type { CopyConversion as _quidditch_master_CopyConversion, CopyConversion__Output as _quidditch_master_CopyConversion__Output } from './quidditch/master/CopyConversion.js';
import type { CopyExplanation as _quidditch_master_CopyExplanation, CopyExplanation__Output as _quidditch_master_CopyExplanation__Output } from './quidditch/master/CopyExplanation.js';
import type { CreateIndexRequest as _quidditch_master_CreateIndexRequest, CreateIndexRequest__Output as _quidditch_master_CreateIndexRequest__Output } from './quidditch/master/CreateIndexRequest.js';
import type { CreateIndexResponse as _quidditch_master_CreateIndexResponse, CreateIndexResponse__Output as _quidditch_master_CreateIndexResponse__Output } from './quidditch/master/CreateIndexResponse.js';
import type { DanglingShard as _quidditch_master_DanglingShard, DanglingShard__Output as _quidditch_master_DanglingShard__Output } from './quidditch/master/DanglingShard.js';
import type { DataNode as _quidditch_master_DataNode, DataNode__Output as _quidditch_master_DataNode__Output } from './quidditch/master/DataNode.js';
import type { DeleteIndexRequest as _quidditch_master_DeleteIndexRequest, DeleteIndexRequest__Output as _quidditch_master_DeleteIndexRequest__Output } from './quidditch/master/DeleteIndexRequest.js';
import type { DeleteIndexResponse as _quidditch_master_DeleteIndexResponse, DeleteIndexResponse__Output as _quidditch_master_DeleteIndexResponse__Output } from './quidditch/master/DeleteIndexResponse.js';
import type { DeletedIndex as _quidditch_master_DeletedIndex, DeletedIndex__Output as _quidditch_master_DeletedIndex__Output } from './quidditch/master/DeletedIndex.js';
import type { DiscardIndexRequest as _quidditch_master_DiscardIndexRequest, DiscardIndexRequest__Output as _quidditch_master_DiscardIndexRequest__Output } from './quidditch/master/DiscardIndexRequest.js';
import type { DiscardIndexResponse as _quidditch_master_DiscardIndexResponse, DiscardIndexResponse__Output as _quidditch_master_DiscardIndexResponse__Output } from './quidditch/master/DiscardIndexResponse.js';
import type { DiscardedShard as _quidditch_master_DiscardedShard, DiscardedShard__Output as _quidditch_master_DiscardedShard__Output } from './quidditch/master/DiscardedShard.js';
import type { DrainProgress as _quidditch_master_DrainProgress, DrainProgress__Output as _quidditch_master_DrainProgress__Output } from './quidditch/master/DrainProgress.js';
import type { ExplainShardRequest as _quidditch_master_ExplainShardRequest, ExplainShardRequest__Output as _quidditch_master_ExplainShardRequest__Output } from './quidditch/master/ExplainShardRequest.js';
import type { ExplainShardResponse as _quidditch_master_ExplainShardResponse, ExplainShardResponse__Output as _quidditch_master_ExplainShardResponse__Output } from './quidditch/master/ExplainShardResponse.js';
import type { FieldMapping as _quidditch_master_FieldMapping, FieldMapping__Output as _quidditch_master_FieldMapping__Output } from './quidditch/master/FieldMapping.js';
import type { FoundIndex as _quidditch_master_FoundIndex, FoundIndex__Output as _quidditch_master_FoundIndex__Output } from './quidditch/master/FoundIndex.js';
import type { GetAccessRequest as _quidditch_master_GetAccessRequest, GetAccessRequest__Output as _quidditch_master_GetAccessRequest__Output } from './quidditch/master/GetAccessRequest.js';
import type { GetAccessResponse as _quidditch_master_GetAccessResponse, GetAccessResponse__Output as _quidditch_master_GetAccessResponse__Output } from './quidditch/master/GetAccessResponse.js';
import type { GetClusterSettingsRequest as _quidditch_master_GetClusterSettingsRequest, GetClusterSettingsRequest__Output as _quidditch_master_GetClusterSettingsRequest__Output } from './quidditch/master/GetClusterSettingsRequest.js';
import type { GetClusterSettingsResponse as _quidditch_master_GetClusterSettingsResponse, GetClusterSettingsResponse__Output as _quidditch_master_GetClusterSettingsResponse__Output } from './quidditch/master/GetClusterSettingsResponse.js';
import type { GetClusterStateRequest as _quidditch_master_GetClusterStateRequest, GetClusterStateRequest__Output as _quidditch_master_GetClusterStateRequest__Output } from './quidditch/master/GetClusterStateRequest.js';
import type { GetIndexMetadataRequest as _quidditch_master_GetIndexMetadataRequest, GetIndexMetadataRequest__Output as _quidditch_master_GetIndexMetadataRequest__Output } from './quidditch/master/GetIndexMetadataRequest.js';
import type { GuessedField as _quidditch_master_GuessedField, GuessedField__Output as _quidditch_master_GuessedField__Output } from './quidditch/master/GuessedField.js';
import type { Hypothetical as _quidditch_master_Hypothetical, Hypothetical__Output as _quidditch_master_Hypothetical__Output } from './quidditch/master/Hypothetical.js';
import type { HypotheticalNodes as _quidditch_master_HypotheticalNodes, HypotheticalNodes__Output as _quidditch_master_HypotheticalNodes__Output } from './quidditch/master/HypotheticalNodes.js';
import type { IndexFigures as _quidditch_master_IndexFigures, IndexFigures__Output as _quidditch_master_IndexFigures__Output } from './quidditch/master/IndexFigures.js';
import type { IndexMetadata as _quidditch_master_IndexMetadata, IndexMetadata__Output as _quidditch_master_IndexMetadata__Output } from './quidditch/master/IndexMetadata.js';
import type { IndexMetadataResponse as _quidditch_master_IndexMetadataResponse, IndexMetadataResponse__Output as _quidditch_master_IndexMetadataResponse__Output } from './quidditch/master/IndexMetadataResponse.js';
import type { IndexRoutingTable as _quidditch_master_IndexRoutingTable, IndexRoutingTable__Output as _quidditch_master_IndexRoutingTable__Output } from './quidditch/master/IndexRoutingTable.js';
import type { IndexSettingChange as _quidditch_master_IndexSettingChange, IndexSettingChange__Output as _quidditch_master_IndexSettingChange__Output } from './quidditch/master/IndexSettingChange.js';
import type { IndexSettings as _quidditch_master_IndexSettings, IndexSettings__Output as _quidditch_master_IndexSettings__Output } from './quidditch/master/IndexSettings.js';
import type { IndexStream as _quidditch_master_IndexStream, IndexStream__Output as _quidditch_master_IndexStream__Output } from './quidditch/master/IndexStream.js';
import type { IndexSummary as _quidditch_master_IndexSummary, IndexSummary__Output as _quidditch_master_IndexSummary__Output } from './quidditch/master/IndexSummary.js';
import type { LastCopy as _quidditch_master_LastCopy, LastCopy__Output as _quidditch_master_LastCopy__Output } from './quidditch/master/LastCopy.js';
import type { LastingChange as _quidditch_master_LastingChange, LastingChange__Output as _quidditch_master_LastingChange__Output } from './quidditch/master/LastingChange.js';
import type { LeavingCopy as _quidditch_master_LeavingCopy, LeavingCopy__Output as _quidditch_master_LeavingCopy__Output } from './quidditch/master/LeavingCopy.js';
import type { ListDataNodesRequest as _quidditch_master_ListDataNodesRequest, ListDataNodesRequest__Output as _quidditch_master_ListDataNodesRequest__Output } from './quidditch/master/ListDataNodesRequest.js';
import type { ListDataNodesResponse as _quidditch_master_ListDataNodesResponse, ListDataNodesResponse__Output as _quidditch_master_ListDataNodesResponse__Output } from './quidditch/master/ListDataNodesResponse.js';
import type { ListDeletedIndicesRequest as _quidditch_master_ListDeletedIndicesRequest, ListDeletedIndicesRequest__Output as _quidditch_master_ListDeletedIndicesRequest__Output } from './quidditch/master/ListDeletedIndicesRequest.js';
import type { ListDeletedIndicesResponse as _quidditch_master_ListDeletedIndicesResponse, ListDeletedIndicesResponse__Output as _quidditch_master_ListDeletedIndicesResponse__Output } from './quidditch/master/ListDeletedIndicesResponse.js';
import type { ListIndicesRequest as _quidditch_master_ListIndicesRequest, ListIndicesRequest__Output as _quidditch_master_ListIndicesRequest__Output } from './quidditch/master/ListIndicesRequest.js';
import type { ListIndicesResponse as _quidditch_master_ListIndicesResponse, ListIndicesResponse__Output as _quidditch_master_ListIndicesResponse__Output } from './quidditch/master/ListIndicesResponse.js';
import type { ListMovesRequest as _quidditch_master_ListMovesRequest, ListMovesRequest__Output as _quidditch_master_ListMovesRequest__Output } from './quidditch/master/ListMovesRequest.js';
import type { ListMovesResponse as _quidditch_master_ListMovesResponse, ListMovesResponse__Output as _quidditch_master_ListMovesResponse__Output } from './quidditch/master/ListMovesResponse.js';
import type { ListNodeIntentsRequest as _quidditch_master_ListNodeIntentsRequest, ListNodeIntentsRequest__Output as _quidditch_master_ListNodeIntentsRequest__Output } from './quidditch/master/ListNodeIntentsRequest.js';
import type { ListNodeIntentsResponse as _quidditch_master_ListNodeIntentsResponse, ListNodeIntentsResponse__Output as _quidditch_master_ListNodeIntentsResponse__Output } from './quidditch/master/ListNodeIntentsResponse.js';
import type { ListRecoveriesRequest as _quidditch_master_ListRecoveriesRequest, ListRecoveriesRequest__Output as _quidditch_master_ListRecoveriesRequest__Output } from './quidditch/master/ListRecoveriesRequest.js';
import type { ListRecoveriesResponse as _quidditch_master_ListRecoveriesResponse, ListRecoveriesResponse__Output as _quidditch_master_ListRecoveriesResponse__Output } from './quidditch/master/ListRecoveriesResponse.js';
import type { ListSettingsHistoryRequest as _quidditch_master_ListSettingsHistoryRequest, ListSettingsHistoryRequest__Output as _quidditch_master_ListSettingsHistoryRequest__Output } from './quidditch/master/ListSettingsHistoryRequest.js';
import type { ListSettingsHistoryResponse as _quidditch_master_ListSettingsHistoryResponse, ListSettingsHistoryResponse__Output as _quidditch_master_ListSettingsHistoryResponse__Output } from './quidditch/master/ListSettingsHistoryResponse.js';
import type { ListShardFiguresRequest as _quidditch_master_ListShardFiguresRequest, ListShardFiguresRequest__Output as _quidditch_master_ListShardFiguresRequest__Output } from './quidditch/master/ListShardFiguresRequest.js';
import type { ListShardFiguresResponse as _quidditch_master_ListShardFiguresResponse, ListShardFiguresResponse__Output as _quidditch_master_ListShardFiguresResponse__Output } from './quidditch/master/ListShardFiguresResponse.js';
import type { MasterNode as _quidditch_master_MasterNode, MasterNode__Output as _quidditch_master_MasterNode__Output } from './quidditch/master/MasterNode.js';
import type { MasterServiceClient as _quidditch_master_MasterServiceClient, MasterServiceDefinition as _quidditch_master_MasterServiceDefinition } from './quidditch/master/MasterService.js';
import type { MoveCopyCommand as _quidditch_master_MoveCopyCommand, MoveCopyCommand__Output as _quidditch_master_MoveCopyCommand__Output } from './quidditch/master/MoveCopyCommand.js';
import type { MoveEntry as _quidditch_master_MoveEntry, MoveEntry__Output as _quidditch_master_MoveEntry__Output } from './quidditch/master/MoveEntry.js';
import type { NextStep as _quidditch_master_NextStep, NextStep__Output as _quidditch_master_NextStep__Output } from './quidditch/master/NextStep.js';
import type { NodeAttributes as _quidditch_master_NodeAttributes, NodeAttributes__Output as _quidditch_master_NodeAttributes__Output } from './quidditch/master/NodeAttributes.js';
import type { NodeExplanation as _quidditch_master_NodeExplanation, NodeExplanation__Output as _quidditch_master_NodeExplanation__Output } from './quidditch/master/NodeExplanation.js';
import type { NodeHeartbeatRequest as _quidditch_master_NodeHeartbeatRequest, NodeHeartbeatRequest__Output as _quidditch_master_NodeHeartbeatRequest__Output } from './quidditch/master/NodeHeartbeatRequest.js';
import type { NodeHeartbeatResponse as _quidditch_master_NodeHeartbeatResponse, NodeHeartbeatResponse__Output as _quidditch_master_NodeHeartbeatResponse__Output } from './quidditch/master/NodeHeartbeatResponse.js';
import type { NodeInfo as _quidditch_master_NodeInfo, NodeInfo__Output as _quidditch_master_NodeInfo__Output } from './quidditch/master/NodeInfo.js';
import type { NodeIntent as _quidditch_master_NodeIntent, NodeIntent__Output as _quidditch_master_NodeIntent__Output } from './quidditch/master/NodeIntent.js';
import type { NodeIntentStatus as _quidditch_master_NodeIntentStatus, NodeIntentStatus__Output as _quidditch_master_NodeIntentStatus__Output } from './quidditch/master/NodeIntentStatus.js';
import type { NodeRestart as _quidditch_master_NodeRestart, NodeRestart__Output as _quidditch_master_NodeRestart__Output } from './quidditch/master/NodeRestart.js';
import type { NodeStats as _quidditch_master_NodeStats, NodeStats__Output as _quidditch_master_NodeStats__Output } from './quidditch/master/NodeStats.js';
import type { NodeWeights as _quidditch_master_NodeWeights, NodeWeights__Output as _quidditch_master_NodeWeights__Output } from './quidditch/master/NodeWeights.js';
import type { OpenIndexRequest as _quidditch_master_OpenIndexRequest, OpenIndexRequest__Output as _quidditch_master_OpenIndexRequest__Output } from './quidditch/master/OpenIndexRequest.js';
import type { OpenIndexResponse as _quidditch_master_OpenIndexResponse, OpenIndexResponse__Output as _quidditch_master_OpenIndexResponse__Output } from './quidditch/master/OpenIndexResponse.js';
import type { PastSettingChange as _quidditch_master_PastSettingChange, PastSettingChange__Output as _quidditch_master_PastSettingChange__Output } from './quidditch/master/PastSettingChange.js';
import type { PlanAllocationRequest as _quidditch_master_PlanAllocationRequest, PlanAllocationRequest__Output as _quidditch_master_PlanAllocationRequest__Output } from './quidditch/master/PlanAllocationRequest.js';
import type { PlanAllocationResponse as _quidditch_master_PlanAllocationResponse, PlanAllocationResponse__Output as _quidditch_master_PlanAllocationResponse__Output } from './quidditch/master/PlanAllocationResponse.js';
import type { PlanRound as _quidditch_master_PlanRound, PlanRound__Output as _quidditch_master_PlanRound__Output } from './quidditch/master/PlanRound.js';
import type { PlanStep as _quidditch_master_PlanStep, PlanStep__Output as _quidditch_master_PlanStep__Output } from './quidditch/master/PlanStep.js';
import type { PlannedNode as _quidditch_master_PlannedNode, PlannedNode__Output as _quidditch_master_PlannedNode__Output } from './quidditch/master/PlannedNode.js';
import type { PlannedUnassigned as _quidditch_master_PlannedUnassigned, PlannedUnassigned__Output as _quidditch_master_PlannedUnassigned__Output } from './quidditch/master/PlannedUnassigned.js';
import type { PurgeIndexRequest as _quidditch_master_PurgeIndexRequest, PurgeIndexRequest__Output as _quidditch_master_PurgeIndexRequest__Output } from './quidditch/master/PurgeIndexRequest.js';
import type { PurgeIndexResponse as _quidditch_master_PurgeIndexResponse, PurgeIndexResponse__Output as _quidditch_master_PurgeIndexResponse__Output } from './quidditch/master/PurgeIndexResponse.js';
import type { RebalanceShardsRequest as _quidditch_master_RebalanceShardsRequest, RebalanceShardsRequest__Output as _quidditch_master_RebalanceShardsRequest__Output } from './quidditch/master/RebalanceShardsRequest.js';
import type { RebalanceShardsResponse as _quidditch_master_RebalanceShardsResponse, RebalanceShardsResponse__Output as _quidditch_master_RebalanceShardsResponse__Output } from './quidditch/master/RebalanceShardsResponse.js';
import type { Recovery as _quidditch_master_Recovery, Recovery__Output as _quidditch_master_Recovery__Output } from './quidditch/master/Recovery.js';
import type { RegisterNodeRequest as _quidditch_master_RegisterNodeRequest, RegisterNodeRequest__Output as _quidditch_master_RegisterNodeRequest__Output } from './quidditch/master/RegisterNodeRequest.js';
import type { RegisterNodeResponse as _quidditch_master_RegisterNodeResponse, RegisterNodeResponse__Output as _quidditch_master_RegisterNodeResponse__Output } from './quidditch/master/RegisterNodeResponse.js';
import type { RemoveNodeRequest as _quidditch_master_RemoveNodeRequest, RemoveNodeRequest__Output as _quidditch_master_RemoveNodeRequest__Output } from './quidditch/master/RemoveNodeRequest.js';
import type { RemoveNodeResponse as _quidditch_master_RemoveNodeResponse, RemoveNodeResponse__Output as _quidditch_master_RemoveNodeResponse__Output } from './quidditch/master/RemoveNodeResponse.js';
import type { ReportShardFailedRequest as _quidditch_master_ReportShardFailedRequest, ReportShardFailedRequest__Output as _quidditch_master_ReportShardFailedRequest__Output } from './quidditch/master/ReportShardFailedRequest.js';
import type { ReportShardFailedResponse as _quidditch_master_ReportShardFailedResponse, ReportShardFailedResponse__Output as _quidditch_master_ReportShardFailedResponse__Output } from './quidditch/master/ReportShardFailedResponse.js';
import type { ReportShardStartedRequest as _quidditch_master_ReportShardStartedRequest, ReportShardStartedRequest__Output as _quidditch_master_ReportShardStartedRequest__Output } from './quidditch/master/ReportShardStartedRequest.js';
import type { ReportShardStartedResponse as _quidditch_master_ReportShardStartedResponse, ReportShardStartedResponse__Output as _quidditch_master_ReportShardStartedResponse__Output } from './quidditch/master/ReportShardStartedResponse.js';
import type { RerouteAnswer as _quidditch_master_RerouteAnswer, RerouteAnswer__Output as _quidditch_master_RerouteAnswer__Output } from './quidditch/master/RerouteAnswer.js';
import type { RerouteCommand as _quidditch_master_RerouteCommand, RerouteCommand__Output as _quidditch_master_RerouteCommand__Output } from './quidditch/master/RerouteCommand.js';
import type { RerouteRequest as _quidditch_master_RerouteRequest, RerouteRequest__Output as _quidditch_master_RerouteRequest__Output } from './quidditch/master/RerouteRequest.js';
import type { RerouteResponse as _quidditch_master_RerouteResponse, RerouteResponse__Output as _quidditch_master_RerouteResponse__Output } from './quidditch/master/RerouteResponse.js';
import type { RetryFailedRequest as _quidditch_master_RetryFailedRequest, RetryFailedRequest__Output as _quidditch_master_RetryFailedRequest__Output } from './quidditch/master/RetryFailedRequest.js';
import type { RetryFailedResponse as _quidditch_master_RetryFailedResponse, RetryFailedResponse__Output as _quidditch_master_RetryFailedResponse__Output } from './quidditch/master/RetryFailedResponse.js';
import type { RevertSettingsRequest as _quidditch_master_RevertSettingsRequest, RevertSettingsRequest__Output as _quidditch_master_RevertSettingsRequest__Output } from './quidditch/master/RevertSettingsRequest.js';
import type { RoutingTable as _quidditch_master_RoutingTable, RoutingTable__Output as _quidditch_master_RoutingTable__Output } from './quidditch/master/RoutingTable.js';
import type { SafeToRestartRequest as _quidditch_master_SafeToRestartRequest, SafeToRestartRequest__Output as _quidditch_master_SafeToRestartRequest__Output } from './quidditch/master/SafeToRestartRequest.js';
import type { SafeToRestartResponse as _quidditch_master_SafeToRestartResponse, SafeToRestartResponse__Output as _quidditch_master_SafeToRestartResponse__Output } from './quidditch/master/SafeToRestartResponse.js';
import type { SetExpiringSettingsRequest as _quidditch_master_SetExpiringSettingsRequest, SetExpiringSettingsRequest__Output as _quidditch_master_SetExpiringSettingsRequest__Output } from './quidditch/master/SetExpiringSettingsRequest.js';
import type { SetNodeIntentRequest as _quidditch_master_SetNodeIntentRequest, SetNodeIntentRequest__Output as _quidditch_master_SetNodeIntentRequest__Output } from './quidditch/master/SetNodeIntentRequest.js';
import type { SetNodeIntentResponse as _quidditch_master_SetNodeIntentResponse, SetNodeIntentResponse__Output as _quidditch_master_SetNodeIntentResponse__Output } from './quidditch/master/SetNodeIntentResponse.js';
import type { SettingChange as _quidditch_master_SettingChange, SettingChange__Output as _quidditch_master_SettingChange__Output } from './quidditch/master/SettingChange.js';
import type { ShardAllocation as _quidditch_master_ShardAllocation, ShardAllocation__Output as _quidditch_master_ShardAllocation__Output } from './quidditch/master/ShardAllocation.js';
import type { ShardAtRisk as _quidditch_master_ShardAtRisk, ShardAtRisk__Output as _quidditch_master_ShardAtRisk__Output } from './quidditch/master/ShardAtRisk.js';
import type { ShardChange as _quidditch_master_ShardChange, ShardChange__Output as _quidditch_master_ShardChange__Output } from './quidditch/master/ShardChange.js';
import type { ShardCopy as _quidditch_master_ShardCopy, ShardCopy__Output as _quidditch_master_ShardCopy__Output } from './quidditch/master/ShardCopy.js';
import type { ShardName as _quidditch_master_ShardName, ShardName__Output as _quidditch_master_ShardName__Output } from './quidditch/master/ShardName.js';
import type { ShardRelocation as _quidditch_master_ShardRelocation, ShardRelocation__Output as _quidditch_master_ShardRelocation__Output } from './quidditch/master/ShardRelocation.js';
import type { ShardRouting as _quidditch_master_ShardRouting, ShardRouting__Output as _quidditch_master_ShardRouting__Output } from './quidditch/master/ShardRouting.js';
import type { SourceFilter as _quidditch_master_SourceFilter, SourceFilter__Output as _quidditch_master_SourceFilter__Output } from './quidditch/master/SourceFilter.js';
import type { StuckCopy as _quidditch_master_StuckCopy, StuckCopy__Output as _quidditch_master_StuckCopy__Output } from './quidditch/master/StuckCopy.js';
import type { SwapPrimaryCommand as _quidditch_master_SwapPrimaryCommand, SwapPrimaryCommand__Output as _quidditch_master_SwapPrimaryCommand__Output } from './quidditch/master/SwapPrimaryCommand.js';
import type { TieringSettings as _quidditch_master_TieringSettings, TieringSettings__Output as _quidditch_master_TieringSettings__Output } from './quidditch/master/TieringSettings.js';
import type { TokenLimits as _quidditch_master_TokenLimits, TokenLimits__Output as _quidditch_master_TokenLimits__Output } from './quidditch/master/TokenLimits.js';
import type { UndeleteIndexRequest as _quidditch_master_UndeleteIndexRequest, UndeleteIndexRequest__Output as _quidditch_master_UndeleteIndexRequest__Output } from './quidditch/master/UndeleteIndexRequest.js';
import type { UndeleteIndexResponse as _quidditch_master_UndeleteIndexResponse, UndeleteIndexResponse__Output as _quidditch_master_UndeleteIndexResponse__Output } from './quidditch/master/UndeleteIndexResponse.js';
import type { UnregisterNodeRequest as _quidditch_master_UnregisterNodeRequest, UnregisterNodeRequest__Output as _quidditch_master_UnregisterNodeRequest__Output } from './quidditch/master/UnregisterNodeRequest.js';
import type { UnregisterNodeResponse as _quidditch_master_UnregisterNodeResponse, UnregisterNodeResponse__Output as _quidditch_master_UnregisterNodeResponse__Output } from './quidditch/master/UnregisterNodeResponse.js';
import type { UnservedCopy as _quidditch_master_UnservedCopy, UnservedCopy__Output as _quidditch_master_UnservedCopy__Output } from './quidditch/master/UnservedCopy.js';
import type { UpcomingMoves as _quidditch_master_UpcomingMoves, UpcomingMoves__Output as _quidditch_master_UpcomingMoves__Output } from './quidditch/master/UpcomingMoves.js';
import type { UpdateClusterSettingsRequest as _quidditch_master_UpdateClusterSettingsRequest, UpdateClusterSettingsRequest__Output as _quidditch_master_UpdateClusterSettingsRequest__Output } from './quidditch/master/UpdateClusterSettingsRequest.js';
import type { UpdateClusterSettingsResponse as _quidditch_master_UpdateClusterSettingsResponse, UpdateClusterSettingsResponse__Output as _quidditch_master_UpdateClusterSettingsResponse__Output } from './quidditch/master/UpdateClusterSettingsResponse.js';
import type { UpdateIndexSettingsRequest as _quidditch_master_UpdateIndexSettingsRequest, UpdateIndexSettingsRequest__Output as _quidditch_master_UpdateIndexSettingsRequest__Output } from './quidditch/master/UpdateIndexSettingsRequest.js';
import type { UpdateIndexSettingsResponse as _quidditch_master_UpdateIndexSettingsResponse, UpdateIndexSettingsResponse__Output as _quidditch_master_UpdateIndexSettingsResponse__Output } from './quidditch/master/UpdateIndexSettingsResponse.js';
import type { WaitingCopy as _quidditch_master_WaitingCopy, WaitingCopy__Output as _quidditch_master_WaitingCopy__Output } from './quidditch/master/WaitingCopy.js';
import type { WatchClusterStateRequest as _quidditch_master_WatchClusterStateRequest, WatchClusterStateRequest__Output as _quidditch_master_WatchClusterStateRequest__Output } from './quidditch/master/WatchClusterStateRequest.js';
import type { WatchDrainRequest as _quidditch_master_WatchDrainRequest, WatchDrainRequest__Output as _quidditch_master_WatchDrainRequest__Output } from './quidditch/master/WatchDrainRequest.js';
import type { WatchDrainResponse as _quidditch_master_WatchDrainResponse, WatchDrainResponse__Output as _quidditch_master_WatchDrainResponse__Output } from './quidditch/master/WatchDrainResponse.js';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  google: {
    protobuf: {
      Timestamp: MessageTypeDefinition<_google_protobuf_Timestamp, _google_protobuf_Timestamp__Output>
    }
  }
  quidditch: {
    master: {
      AddGuessedFieldsRequest: MessageTypeDefinition<_quidditch_master_AddGuessedFieldsRequest, _quidditch_master_AddGuessedFieldsRequest__Output>
      AddGuessedFieldsResponse: MessageTypeDefinition<_quidditch_master_AddGuessedFieldsResponse, _quidditch_master_AddGuessedFieldsResponse__Output>
      AdoptAllIndicesRequest: MessageTypeDefinition<_quidditch_master_AdoptAllIndicesRequest, _quidditch_master_AdoptAllIndicesRequest__Output>
      AdoptAllIndicesResponse: MessageTypeDefinition<_quidditch_master_AdoptAllIndicesResponse, _quidditch_master_AdoptAllIndicesResponse__Output>
      AdoptIndexRequest: MessageTypeDefinition<_quidditch_master_AdoptIndexRequest, _quidditch_master_AdoptIndexRequest__Output>
      AdoptIndexResponse: MessageTypeDefinition<_quidditch_master_AdoptIndexResponse, _quidditch_master_AdoptIndexResponse__Output>
      AdoptedShard: MessageTypeDefinition<_quidditch_master_AdoptedShard, _quidditch_master_AdoptedShard__Output>
      AdvisedChange: MessageTypeDefinition<_quidditch_master_AdvisedChange, _quidditch_master_AdvisedChange__Output>
      AliasOptions: MessageTypeDefinition<_quidditch_master_AliasOptions, _quidditch_master_AliasOptions__Output>
      AllocatePrimaryCommand: MessageTypeDefinition<_quidditch_master_AllocatePrimaryCommand, _quidditch_master_AllocatePrimaryCommand__Output>
      AllocateReplicaCommand: MessageTypeDefinition<_quidditch_master_AllocateReplicaCommand, _quidditch_master_AllocateReplicaCommand__Output>
      AllocateShardRequest: MessageTypeDefinition<_quidditch_master_AllocateShardRequest, _quidditch_master_AllocateShardRequest__Output>
      AllocateShardResponse: MessageTypeDefinition<_quidditch_master_AllocateShardResponse, _quidditch_master_AllocateShardResponse__Output>
      AllocationAdmin: SubtypeConstructor<typeof grpc.Client, _quidditch_master_AllocationAdminClient> & { service: _quidditch_master_AllocationAdminDefinition }
      AllocationAdvice: MessageTypeDefinition<_quidditch_master_AllocationAdvice, _quidditch_master_AllocationAdvice__Output>
      AllocationDecision: MessageTypeDefinition<_quidditch_master_AllocationDecision, _quidditch_master_AllocationDecision__Output>
      AllocationPlan: MessageTypeDefinition<_quidditch_master_AllocationPlan, _quidditch_master_AllocationPlan__Output>
      AllocationVerdict: EnumTypeDefinition
      ApplyPlanRequest: MessageTypeDefinition<_quidditch_master_ApplyPlanRequest, _quidditch_master_ApplyPlanRequest__Output>
      ApplyPlanResponse: MessageTypeDefinition<_quidditch_master_ApplyPlanResponse, _quidditch_master_ApplyPlanResponse__Output>
      AttributeValue: MessageTypeDefinition<_quidditch_master_AttributeValue, _quidditch_master_AttributeValue__Output>
      BusyShard: MessageTypeDefinition<_quidditch_master_BusyShard, _quidditch_master_BusyShard__Output>
      CancelCopyCommand: MessageTypeDefinition<_quidditch_master_CancelCopyCommand, _quidditch_master_CancelCopyCommand__Output>
      ClearNodeIntentRequest: MessageTypeDefinition<_quidditch_master_ClearNodeIntentRequest, _quidditch_master_ClearNodeIntentRequest__Output>
      ClearNodeIntentResponse: MessageTypeDefinition<_quidditch_master_ClearNodeIntentResponse, _quidditch_master_ClearNodeIntentResponse__Output>
      CloseIndexRequest: MessageTypeDefinition<_quidditch_master_CloseIndexRequest, _quidditch_master_CloseIndexRequest__Output>
      CloseIndexResponse: MessageTypeDefinition<_quidditch_master_CloseIndexResponse, _quidditch_master_CloseIndexResponse__Output>
      ClusterSetting: MessageTypeDefinition<_quidditch_master_ClusterSetting, _quidditch_master_ClusterSetting__Output>
      ClusterStateChange: MessageTypeDefinition<_quidditch_master_ClusterStateChange, _quidditch_master_ClusterStateChange__Output>
      ClusterStateEvent: MessageTypeDefinition<_quidditch_master_ClusterStateEvent, _quidditch_master_ClusterStateEvent__Output>
      ClusterStateResponse: MessageTypeDefinition<_quidditch_master_ClusterStateResponse, _quidditch_master_ClusterStateResponse__Output>
      ClusterStatus: EnumTypeDefinition
      CompressionSettings: MessageTypeDefinition<_quidditch_master_CompressionSettings, _quidditch_master_CompressionSettings__Output>
      Consistency: EnumTypeDefinition
      CopyConversion: MessageTypeDefinition<_quidditch_master_CopyConversion, _quidditch_master_CopyConversion__Output>
      CopyExplanation: MessageTypeDefinition<_quidditch_master_CopyExplanation, _quidditch_master_CopyExplanation__Output>
      CreateIndexRequest: MessageTypeDefinition<_quidditch_master_CreateIndexRequest, _quidditch_master_CreateIndexRequest__Output>
      CreateIndexResponse: MessageTypeDefinition<_quidditch_master_CreateIndexResponse, _quidditch_master_CreateIndexResponse__Output>
      DanglingShard: MessageTypeDefinition<_quidditch_master_DanglingShard, _quidditch_master_DanglingShard__Output>
      DataNode: MessageTypeDefinition<_quidditch_master_DataNode, _quidditch_master_DataNode__Output>
      DeleteIndexRequest: MessageTypeDefinition<_quidditch_master_DeleteIndexRequest, _quidditch_master_DeleteIndexRequest__Output>
      DeleteIndexResponse: MessageTypeDefinition<_quidditch_master_DeleteIndexResponse, _quidditch_master_DeleteIndexResponse__Output>
      DeletedIndex: MessageTypeDefinition<_quidditch_master_DeletedIndex, _quidditch_master_DeletedIndex__Output>
      DiscardIndexRequest: MessageTypeDefinition<_quidditch_master_DiscardIndexRequest, _quidditch_master_DiscardIndexRequest__Output>
      DiscardIndexResponse: MessageTypeDefinition<_quidditch_master_DiscardIndexResponse, _quidditch_master_DiscardIndexResponse__Output>
      DiscardedShard: MessageTypeDefinition<_quidditch_master_DiscardedShard, _quidditch_master_DiscardedShard__Output>
      DrainProgress: MessageTypeDefinition<_quidditch_master_DrainProgress, _quidditch_master_DrainProgress__Output>
      ExplainShardRequest: MessageTypeDefinition<_quidditch_master_ExplainShardRequest, _quidditch_master_ExplainShardRequest__Output>
      ExplainShardResponse: MessageTypeDefinition<_quidditch_master_ExplainShardResponse, _quidditch_master_ExplainShardResponse__Output>
      FieldMapping: MessageTypeDefinition<_quidditch_master_FieldMapping, _quidditch_master_FieldMapping__Output>
      FoundIndex: MessageTypeDefinition<_quidditch_master_FoundIndex, _quidditch_master_FoundIndex__Output>
      GetAccessRequest: MessageTypeDefinition<_quidditch_master_GetAccessRequest, _quidditch_master_GetAccessRequest__Output>
      GetAccessResponse: MessageTypeDefinition<_quidditch_master_GetAccessResponse, _quidditch_master_GetAccessResponse__Output>
      GetClusterSettingsRequest: MessageTypeDefinition<_quidditch_master_GetClusterSettingsRequest, _quidditch_master_GetClusterSettingsRequest__Output>
      GetClusterSettingsResponse: MessageTypeDefinition<_quidditch_master_GetClusterSettingsResponse, _quidditch_master_GetClusterSettingsResponse__Output>
      GetClusterStateRequest: MessageTypeDefinition<_quidditch_master_GetClusterStateRequest, _quidditch_master_GetClusterStateRequest__Output>
      GetIndexMetadataRequest: MessageTypeDefinition<_quidditch_master_GetIndexMetadataRequest, _quidditch_master_GetIndexMetadataRequest__Output>
      GuessedField: MessageTypeDefinition<_quidditch_master_GuessedField, _quidditch_master_GuessedField__Output>
      Hypothetical: MessageTypeDefinition<_quidditch_master_Hypothetical, _quidditch_master_Hypothetical__Output>
      HypotheticalNodes: MessageTypeDefinition<_quidditch_master_HypotheticalNodes, _quidditch_master_HypotheticalNodes__Output>
      IndexFigures: MessageTypeDefinition<_quidditch_master_IndexFigures, _quidditch_master_IndexFigures__Output>
      IndexMetadata: MessageTypeDefinition<_quidditch_master_IndexMetadata, _quidditch_master_IndexMetadata__Output>
      IndexMetadataResponse: MessageTypeDefinition<_quidditch_master_IndexMetadataResponse, _quidditch_master_IndexMetadataResponse__Output>
      IndexRoutingTable: MessageTypeDefinition<_quidditch_master_IndexRoutingTable, _quidditch_master_IndexRoutingTable__Output>
      IndexSettingChange: MessageTypeDefinition<_quidditch_master_IndexSettingChange, _quidditch_master_IndexSettingChange__Output>
      IndexSettings: MessageTypeDefinition<_quidditch_master_IndexSettings, _quidditch_master_IndexSettings__Output>
      IndexStream: MessageTypeDefinition<_quidditch_master_IndexStream, _quidditch_master_IndexStream__Output>
      IndexSummary: MessageTypeDefinition<_quidditch_master_IndexSummary, _quidditch_master_IndexSummary__Output>
      LastCopy: MessageTypeDefinition<_quidditch_master_LastCopy, _quidditch_master_LastCopy__Output>
      LastingChange: MessageTypeDefinition<_quidditch_master_LastingChange, _quidditch_master_LastingChange__Output>
      LeavingCopy: MessageTypeDefinition<_quidditch_master_LeavingCopy, _quidditch_master_LeavingCopy__Output>
      ListDataNodesRequest: MessageTypeDefinition<_quidditch_master_ListDataNodesRequest, _quidditch_master_ListDataNodesRequest__Output>
      ListDataNodesResponse: MessageTypeDefinition<_quidditch_master_ListDataNodesResponse, _quidditch_master_ListDataNodesResponse__Output>
      ListDeletedIndicesRequest: MessageTypeDefinition<_quidditch_master_ListDeletedIndicesRequest, _quidditch_master_ListDeletedIndicesRequest__Output>
      ListDeletedIndicesResponse: MessageTypeDefinition<_quidditch_master_ListDeletedIndicesResponse, _quidditch_master_ListDeletedIndicesResponse__Output>
      ListIndicesRequest: MessageTypeDefinition<_quidditch_master_ListIndicesRequest, _quidditch_master_ListIndicesRequest__Output>
      ListIndicesResponse: MessageTypeDefinition<_quidditch_master_ListIndicesResponse, _quidditch_master_ListIndicesResponse__Output>
      ListMovesRequest: MessageTypeDefinition<_quidditch_master_ListMovesRequest, _quidditch_master_ListMovesRequest__Output>
      ListMovesResponse: MessageTypeDefinition<_quidditch_master_ListMovesResponse, _quidditch_master_ListMovesResponse__Output>
      ListNodeIntentsRequest: MessageTypeDefinition<_quidditch_master_ListNodeIntentsRequest, _quidditch_master_ListNodeIntentsRequest__Output>
      ListNodeIntentsResponse: MessageTypeDefinition<_quidditch_master_ListNodeIntentsResponse, _quidditch_master_ListNodeIntentsResponse__Output>
      ListRecoveriesRequest: MessageTypeDefinition<_quidditch_master_ListRecoveriesRequest, _quidditch_master_ListRecoveriesRequest__Output>
      ListRecoveriesResponse: MessageTypeDefinition<_quidditch_master_ListRecoveriesResponse, _quidditch_master_ListRecoveriesResponse__Output>
      ListSettingsHistoryRequest: MessageTypeDefinition<_quidditch_master_ListSettingsHistoryRequest, _quidditch_master_ListSettingsHistoryRequest__Output>
      ListSettingsHistoryResponse: MessageTypeDefinition<_quidditch_master_ListSettingsHistoryResponse, _quidditch_master_ListSettingsHistoryResponse__Output>
      ListShardFiguresRequest: MessageTypeDefinition<_quidditch_master_ListShardFiguresRequest, _quidditch_master_ListShardFiguresRequest__Output>
      ListShardFiguresResponse: MessageTypeDefinition<_quidditch_master_ListShardFiguresResponse, _quidditch_master_ListShardFiguresResponse__Output>
      MasterNode: MessageTypeDefinition<_quidditch_master_MasterNode, _quidditch_master_MasterNode__Output>
      MasterService: SubtypeConstructor<typeof grpc.Client, _quidditch_master_MasterServiceClient> & { service: _quidditch_master_MasterServiceDefinition }
      MoveCopyCommand: MessageTypeDefinition<_quidditch_master_MoveCopyCommand, _quidditch_master_MoveCopyCommand__Output>
      MoveEntry: MessageTypeDefinition<_quidditch_master_MoveEntry, _quidditch_master_MoveEntry__Output>
      NextStep: MessageTypeDefinition<_quidditch_master_NextStep, _quidditch_master_NextStep__Output>
      NodeAttributes: MessageTypeDefinition<_quidditch_master_NodeAttributes, _quidditch_master_NodeAttributes__Output>
      NodeExplanation: MessageTypeDefinition<_quidditch_master_NodeExplanation, _quidditch_master_NodeExplanation__Output>
      NodeHeartbeatRequest: MessageTypeDefinition<_quidditch_master_NodeHeartbeatRequest, _quidditch_master_NodeHeartbeatRequest__Output>
      NodeHeartbeatResponse: MessageTypeDefinition<_quidditch_master_NodeHeartbeatResponse, _quidditch_master_NodeHeartbeatResponse__Output>
      NodeInfo: MessageTypeDefinition<_quidditch_master_NodeInfo, _quidditch_master_NodeInfo__Output>
      NodeIntent: MessageTypeDefinition<_quidditch_master_NodeIntent, _quidditch_master_NodeIntent__Output>
      NodeIntentKind: EnumTypeDefinition
      NodeIntentStatus: MessageTypeDefinition<_quidditch_master_NodeIntentStatus, _quidditch_master_NodeIntentStatus__Output>
      NodeRestart: MessageTypeDefinition<_quidditch_master_NodeRestart, _quidditch_master_NodeRestart__Output>
      NodeStats: MessageTypeDefinition<_quidditch_master_NodeStats, _quidditch_master_NodeStats__Output>
      NodeStatus: EnumTypeDefinition
      NodeType: EnumTypeDefinition
      NodeWeights: MessageTypeDefinition<_quidditch_master_NodeWeights, _quidditch_master_NodeWeights__Output>
      OpenIndexRequest: MessageTypeDefinition<_quidditch_master_OpenIndexRequest, _quidditch_master_OpenIndexRequest__Output>
      OpenIndexResponse: MessageTypeDefinition<_quidditch_master_OpenIndexResponse, _quidditch_master_OpenIndexResponse__Output>
      PastSettingChange: MessageTypeDefinition<_quidditch_master_PastSettingChange, _quidditch_master_PastSettingChange__Output>
      PlanAllocationRequest: MessageTypeDefinition<_quidditch_master_PlanAllocationRequest, _quidditch_master_PlanAllocationRequest__Output>
      PlanAllocationResponse: MessageTypeDefinition<_quidditch_master_PlanAllocationResponse, _quidditch_master_PlanAllocationResponse__Output>
      PlanRound: MessageTypeDefinition<_quidditch_master_PlanRound, _quidditch_master_PlanRound__Output>
      PlanStep: MessageTypeDefinition<_quidditch_master_PlanStep, _quidditch_master_PlanStep__Output>
      PlannedNode: MessageTypeDefinition<_quidditch_master_PlannedNode, _quidditch_master_PlannedNode__Output>
      PlannedUnassigned: MessageTypeDefinition<_quidditch_master_PlannedUnassigned, _quidditch_master_PlannedUnassigned__Output>
      PurgeIndexRequest: MessageTypeDefinition<_quidditch_master_PurgeIndexRequest, _quidditch_master_PurgeIndexRequest__Output>
      PurgeIndexResponse: MessageTypeDefinition<_quidditch_master_PurgeIndexResponse, _quidditch_master_PurgeIndexResponse__Output>
      RebalanceShardsRequest: MessageTypeDefinition<_quidditch_master_RebalanceShardsRequest, _quidditch_master_RebalanceShardsRequest__Output>
      RebalanceShardsResponse: MessageTypeDefinition<_quidditch_master_RebalanceShardsResponse, _quidditch_master_RebalanceShardsResponse__Output>
      Recovery: MessageTypeDefinition<_quidditch_master_Recovery, _quidditch_master_Recovery__Output>
      RegisterNodeRequest: MessageTypeDefinition<_quidditch_master_RegisterNodeRequest, _quidditch_master_RegisterNodeRequest__Output>
      RegisterNodeResponse: MessageTypeDefinition<_quidditch_master_RegisterNodeResponse, _quidditch_master_RegisterNodeResponse__Output>
      RemoveNodeRequest: MessageTypeDefinition<_quidditch_master_RemoveNodeRequest, _quidditch_master_RemoveNodeRequest__Output>
      RemoveNodeResponse: MessageTypeDefinition<_quidditch_master_RemoveNodeResponse, _quidditch_master_RemoveNodeResponse__Output>
      ReportShardFailedRequest: MessageTypeDefinition<_quidditch_master_ReportShardFailedRequest, _quidditch_master_ReportShardFailedRequest__Output>
      ReportShardFailedResponse: MessageTypeDefinition<_quidditch_master_ReportShardFailedResponse, _quidditch_master_ReportShardFailedResponse__Output>
      ReportShardStartedRequest: MessageTypeDefinition<_quidditch_master_ReportShardStartedRequest, _quidditch_master_ReportShardStartedRequest__Output>
      ReportShardStartedResponse: MessageTypeDefinition<_quidditch_master_ReportShardStartedResponse, _quidditch_master_ReportShardStartedResponse__Output>
      RerouteAnswer: MessageTypeDefinition<_quidditch_master_RerouteAnswer, _quidditch_master_RerouteAnswer__Output>
      RerouteCommand: MessageTypeDefinition<_quidditch_master_RerouteCommand, _quidditch_master_RerouteCommand__Output>
      RerouteRequest: MessageTypeDefinition<_quidditch_master_RerouteRequest, _quidditch_master_RerouteRequest__Output>
      RerouteResponse: MessageTypeDefinition<_quidditch_master_RerouteResponse, _quidditch_master_RerouteResponse__Output>
      RetryFailedRequest: MessageTypeDefinition<_quidditch_master_RetryFailedRequest, _quidditch_master_RetryFailedRequest__Output>
      RetryFailedResponse: MessageTypeDefinition<_quidditch_master_RetryFailedResponse, _quidditch_master_RetryFailedResponse__Output>
      RevertSettingsRequest: MessageTypeDefinition<_quidditch_master_RevertSettingsRequest, _quidditch_master_RevertSettingsRequest__Output>
      RoutingTable: MessageTypeDefinition<_quidditch_master_RoutingTable, _quidditch_master_RoutingTable__Output>
      SafeToRestartRequest: MessageTypeDefinition<_quidditch_master_SafeToRestartRequest, _quidditch_master_SafeToRestartRequest__Output>
      SafeToRestartResponse: MessageTypeDefinition<_quidditch_master_SafeToRestartResponse, _quidditch_master_SafeToRestartResponse__Output>
      SetExpiringSettingsRequest: MessageTypeDefinition<_quidditch_master_SetExpiringSettingsRequest, _quidditch_master_SetExpiringSettingsRequest__Output>
      SetNodeIntentRequest: MessageTypeDefinition<_quidditch_master_SetNodeIntentRequest, _quidditch_master_SetNodeIntentRequest__Output>
      SetNodeIntentResponse: MessageTypeDefinition<_quidditch_master_SetNodeIntentResponse, _quidditch_master_SetNodeIntentResponse__Output>
      SettingChange: MessageTypeDefinition<_quidditch_master_SettingChange, _quidditch_master_SettingChange__Output>
      ShardAllocation: MessageTypeDefinition<_quidditch_master_ShardAllocation, _quidditch_master_ShardAllocation__Output>
      ShardAtRisk: MessageTypeDefinition<_quidditch_master_ShardAtRisk, _quidditch_master_ShardAtRisk__Output>
      ShardChange: MessageTypeDefinition<_quidditch_master_ShardChange, _quidditch_master_ShardChange__Output>
      ShardCopy: MessageTypeDefinition<_quidditch_master_ShardCopy, _quidditch_master_ShardCopy__Output>
      ShardName: MessageTypeDefinition<_quidditch_master_ShardName, _quidditch_master_ShardName__Output>
      ShardRelocation: MessageTypeDefinition<_quidditch_master_ShardRelocation, _quidditch_master_ShardRelocation__Output>
      ShardRouting: MessageTypeDefinition<_quidditch_master_ShardRouting, _quidditch_master_ShardRouting__Output>
      SourceFilter: MessageTypeDefinition<_quidditch_master_SourceFilter, _quidditch_master_SourceFilter__Output>
      StuckCopy: MessageTypeDefinition<_quidditch_master_StuckCopy, _quidditch_master_StuckCopy__Output>
      SwapPrimaryCommand: MessageTypeDefinition<_quidditch_master_SwapPrimaryCommand, _quidditch_master_SwapPrimaryCommand__Output>
      TieringSettings: MessageTypeDefinition<_quidditch_master_TieringSettings, _quidditch_master_TieringSettings__Output>
      TokenLimits: MessageTypeDefinition<_quidditch_master_TokenLimits, _quidditch_master_TokenLimits__Output>
      UndeleteIndexRequest: MessageTypeDefinition<_quidditch_master_UndeleteIndexRequest, _quidditch_master_UndeleteIndexRequest__Output>
      UndeleteIndexResponse: MessageTypeDefinition<_quidditch_master_UndeleteIndexResponse, _quidditch_master_UndeleteIndexResponse__Output>
      UnregisterNodeRequest: MessageTypeDefinition<_quidditch_master_UnregisterNodeRequest, _quidditch_master_UnregisterNodeRequest__Output>
      UnregisterNodeResponse: MessageTypeDefinition<_quidditch_master_UnregisterNodeResponse, _quidditch_master_UnregisterNodeResponse__Output>
      UnservedCopy: MessageTypeDefinition<_quidditch_master_UnservedCopy, _quidditch_master_UnservedCopy__Output>
      UpcomingMoves: MessageTypeDefinition<_quidditch_master_UpcomingMoves, _quidditch_master_UpcomingMoves__Output>
      UpdateClusterSettingsRequest: MessageTypeDefinition<_quidditch_master_UpdateClusterSettingsRequest, _quidditch_master_UpdateClusterSettingsRequest__Output>
      UpdateClusterSettingsResponse: MessageTypeDefinition<_quidditch_master_UpdateClusterSettingsResponse, _quidditch_master_UpdateClusterSettingsResponse__Output>
      UpdateIndexSettingsRequest: MessageTypeDefinition<_quidditch_master_UpdateIndexSettingsRequest, _quidditch_master_UpdateIndexSettingsRequest__Output>
      UpdateIndexSettingsResponse: MessageTypeDefinition<_quidditch_master_UpdateIndexSettingsResponse, _quidditch_master_UpdateIndexSettingsResponse__Output>
      WaitingCopy: MessageTypeDefinition<_quidditch_master_WaitingCopy, _quidditch_master_WaitingCopy__Output>
      WatchClusterStateRequest: MessageTypeDefinition<_quidditch_master_WatchClusterStateRequest, _quidditch_master_WatchClusterStateRequest__Output>
      WatchDrainRequest: MessageTypeDefinition<_quidditch_master_WatchDrainRequest, _quidditch_master_WatchDrainRequest__Output>
      WatchDrainResponse: MessageTypeDefinition<_quidditch_master_WatchDrainResponse, _quidditch_master_WatchDrainResponse__Output>
    }
  }
}

