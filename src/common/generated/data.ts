import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { ListValue as _google_protobuf_ListValue, ListValue__Output as _google_protobuf_ListValue__Output } from './google/protobuf/ListValue.js';
import type { Struct as _google_protobuf_Struct, Struct__Output as _google_protobuf_Struct__Output } from './google/protobuf/Struct.js';
import type { Timestamp as _google_protobuf_Timestamp, Timestamp__Output as _google_protobuf_Timestamp__Output } from './google/protobuf/Timestamp.js';
import type { Value as _google_protobuf_Value, Value__Output as _google_protobuf_Value__Output } from './google/protobuf/Value.js';
import type { ArchiveCheckOrder as _quidditch_data_ArchiveCheckOrder, ArchiveCheckOrder__Output as _quidditch_data_ArchiveCheckOrder__Output } from './quidditch/data/ArchiveCheckOrder.js';
import type { ArchiveCheckReport as _quidditch_data_ArchiveCheckReport, ArchiveCheckReport__Output as _quidditch_data_ArchiveCheckReport__Output } from './quidditch/data/ArchiveCheckReport.js';
import type { BulkIndexItem as _quidditch_data_BulkIndexItem, BulkIndexItem__Output as _quidditch_data_BulkIndexItem__Output } from './quidditch/data/BulkIndexItem.js';
import type { BulkIndexItemResponse as _quidditch_data_BulkIndexItemResponse, BulkIndexItemResponse__Output as _quidditch_data_BulkIndexItemResponse__Output } from './quidditch/data/BulkIndexItemResponse.js';
import type { BulkIndexRequest as _quidditch_data_BulkIndexRequest, BulkIndexRequest__Output as _quidditch_data_BulkIndexRequest__Output } from './quidditch/data/BulkIndexRequest.js';
import type { BulkIndexResponse as _quidditch_data_BulkIndexResponse, BulkIndexResponse__Output as _quidditch_data_BulkIndexResponse__Output } from './quidditch/data/BulkIndexResponse.js';
import type { CallRepositoryRequest as _quidditch_data_CallRepositoryRequest, CallRepositoryRequest__Output as _quidditch_data_CallRepositoryRequest__Output } from './quidditch/data/CallRepositoryRequest.js';
import type { CallRepositoryResponse as _quidditch_data_CallRepositoryResponse, CallRepositoryResponse__Output as _quidditch_data_CallRepositoryResponse__Output } from './quidditch/data/CallRepositoryResponse.js';
import type { ChainOrder as _quidditch_data_ChainOrder, ChainOrder__Output as _quidditch_data_ChainOrder__Output } from './quidditch/data/ChainOrder.js';
import type { ChainReport as _quidditch_data_ChainReport, ChainReport__Output as _quidditch_data_ChainReport__Output } from './quidditch/data/ChainReport.js';
import type { CompareCopyRequest as _quidditch_data_CompareCopyRequest, CompareCopyRequest__Output as _quidditch_data_CompareCopyRequest__Output } from './quidditch/data/CompareCopyRequest.js';
import type { CompareCopyResponse as _quidditch_data_CompareCopyResponse, CompareCopyResponse__Output as _quidditch_data_CompareCopyResponse__Output } from './quidditch/data/CompareCopyResponse.js';
import type { ConnectionProblem as _quidditch_data_ConnectionProblem, ConnectionProblem__Output as _quidditch_data_ConnectionProblem__Output } from './quidditch/data/ConnectionProblem.js';
import type { CopyLoad as _quidditch_data_CopyLoad, CopyLoad__Output as _quidditch_data_CopyLoad__Output } from './quidditch/data/CopyLoad.js';
import type { CopyPeers as _quidditch_data_CopyPeers, CopyPeers__Output as _quidditch_data_CopyPeers__Output } from './quidditch/data/CopyPeers.js';
import type { CountRequest as _quidditch_data_CountRequest, CountRequest__Output as _quidditch_data_CountRequest__Output } from './quidditch/data/CountRequest.js';
import type { CountResponse as _quidditch_data_CountResponse, CountResponse__Output as _quidditch_data_CountResponse__Output } from './quidditch/data/CountResponse.js';
import type { CreateShardRequest as _quidditch_data_CreateShardRequest, CreateShardRequest__Output as _quidditch_data_CreateShardRequest__Output } from './quidditch/data/CreateShardRequest.js';
import type { CreateShardResponse as _quidditch_data_CreateShardResponse, CreateShardResponse__Output as _quidditch_data_CreateShardResponse__Output } from './quidditch/data/CreateShardResponse.js';
import type { DataNodeStats as _quidditch_data_DataNodeStats, DataNodeStats__Output as _quidditch_data_DataNodeStats__Output } from './quidditch/data/DataNodeStats.js';
import type { DataServiceClient as _quidditch_data_DataServiceClient, DataServiceDefinition as _quidditch_data_DataServiceDefinition } from './quidditch/data/DataService.js';
import type { DeleteDocumentRequest as _quidditch_data_DeleteDocumentRequest, DeleteDocumentRequest__Output as _quidditch_data_DeleteDocumentRequest__Output } from './quidditch/data/DeleteDocumentRequest.js';
import type { DeleteDocumentResponse as _quidditch_data_DeleteDocumentResponse, DeleteDocumentResponse__Output as _quidditch_data_DeleteDocumentResponse__Output } from './quidditch/data/DeleteDocumentResponse.js';
import type { DeleteShardRequest as _quidditch_data_DeleteShardRequest, DeleteShardRequest__Output as _quidditch_data_DeleteShardRequest__Output } from './quidditch/data/DeleteShardRequest.js';
import type { DeleteShardResponse as _quidditch_data_DeleteShardResponse, DeleteShardResponse__Output as _quidditch_data_DeleteShardResponse__Output } from './quidditch/data/DeleteShardResponse.js';
import type { DescribeIndexRequest as _quidditch_data_DescribeIndexRequest, DescribeIndexRequest__Output as _quidditch_data_DescribeIndexRequest__Output } from './quidditch/data/DescribeIndexRequest.js';
import type { DescribeIndexResponse as _quidditch_data_DescribeIndexResponse, DescribeIndexResponse__Output as _quidditch_data_DescribeIndexResponse__Output } from './quidditch/data/DescribeIndexResponse.js';
import type { FlushShardRequest as _quidditch_data_FlushShardRequest, FlushShardRequest__Output as _quidditch_data_FlushShardRequest__Output } from './quidditch/data/FlushShardRequest.js';
import type { FlushShardResponse as _quidditch_data_FlushShardResponse, FlushShardResponse__Output as _quidditch_data_FlushShardResponse__Output } from './quidditch/data/FlushShardResponse.js';
import type { GetDocumentRequest as _quidditch_data_GetDocumentRequest, GetDocumentRequest__Output as _quidditch_data_GetDocumentRequest__Output } from './quidditch/data/GetDocumentRequest.js';
import type { GetDocumentResponse as _quidditch_data_GetDocumentResponse, GetDocumentResponse__Output as _quidditch_data_GetDocumentResponse__Output } from './quidditch/data/GetDocumentResponse.js';
import type { GetNodeStatsRequest as _quidditch_data_GetNodeStatsRequest, GetNodeStatsRequest__Output as _quidditch_data_GetNodeStatsRequest__Output } from './quidditch/data/GetNodeStatsRequest.js';
import type { GetShardInfoRequest as _quidditch_data_GetShardInfoRequest, GetShardInfoRequest__Output as _quidditch_data_GetShardInfoRequest__Output } from './quidditch/data/GetShardInfoRequest.js';
import type { GetShardStatsRequest as _quidditch_data_GetShardStatsRequest, GetShardStatsRequest__Output as _quidditch_data_GetShardStatsRequest__Output } from './quidditch/data/GetShardStatsRequest.js';
import type { IndexDocumentRequest as _quidditch_data_IndexDocumentRequest, IndexDocumentRequest__Output as _quidditch_data_IndexDocumentRequest__Output } from './quidditch/data/IndexDocumentRequest.js';
import type { IndexDocumentResponse as _quidditch_data_IndexDocumentResponse, IndexDocumentResponse__Output as _quidditch_data_IndexDocumentResponse__Output } from './quidditch/data/IndexDocumentResponse.js';
import type { LeaderIdentity as _quidditch_data_LeaderIdentity, LeaderIdentity__Output as _quidditch_data_LeaderIdentity__Output } from './quidditch/data/LeaderIdentity.js';
import type { LoadReport as _quidditch_data_LoadReport, LoadReport__Output as _quidditch_data_LoadReport__Output } from './quidditch/data/LoadReport.js';
import type { PeerCopy as _quidditch_data_PeerCopy, PeerCopy__Output as _quidditch_data_PeerCopy__Output } from './quidditch/data/PeerCopy.js';
import type { RefreshShardRequest as _quidditch_data_RefreshShardRequest, RefreshShardRequest__Output as _quidditch_data_RefreshShardRequest__Output } from './quidditch/data/RefreshShardRequest.js';
import type { RefreshShardResponse as _quidditch_data_RefreshShardResponse, RefreshShardResponse__Output as _quidditch_data_RefreshShardResponse__Output } from './quidditch/data/RefreshShardResponse.js';
import type { Repository as _quidditch_data_Repository, Repository__Output as _quidditch_data_Repository__Output } from './quidditch/data/Repository.js';
import type { RestoreTestOrder as _quidditch_data_RestoreTestOrder, RestoreTestOrder__Output as _quidditch_data_RestoreTestOrder__Output } from './quidditch/data/RestoreTestOrder.js';
import type { RestoreTestReport as _quidditch_data_RestoreTestReport, RestoreTestReport__Output as _quidditch_data_RestoreTestReport__Output } from './quidditch/data/RestoreTestReport.js';
import type { SearchHit as _quidditch_data_SearchHit, SearchHit__Output as _quidditch_data_SearchHit__Output } from './quidditch/data/SearchHit.js';
import type { SearchHits as _quidditch_data_SearchHits, SearchHits__Output as _quidditch_data_SearchHits__Output } from './quidditch/data/SearchHits.js';
import type { SearchRequest as _quidditch_data_SearchRequest, SearchRequest__Output as _quidditch_data_SearchRequest__Output } from './quidditch/data/SearchRequest.js';
import type { SearchResponse as _quidditch_data_SearchResponse, SearchResponse__Output as _quidditch_data_SearchResponse__Output } from './quidditch/data/SearchResponse.js';
import type { ShardInfo as _quidditch_data_ShardInfo, ShardInfo__Output as _quidditch_data_ShardInfo__Output } from './quidditch/data/ShardInfo.js';
import type { ShardOrder as _quidditch_data_ShardOrder, ShardOrder__Output as _quidditch_data_ShardOrder__Output } from './quidditch/data/ShardOrder.js';
import type { ShardSearchStats as _quidditch_data_ShardSearchStats, ShardSearchStats__Output as _quidditch_data_ShardSearchStats__Output } from './quidditch/data/ShardSearchStats.js';
import type { ShardSnapshot as _quidditch_data_ShardSnapshot, ShardSnapshot__Output as _quidditch_data_ShardSnapshot__Output } from './quidditch/data/ShardSnapshot.js';
import type { ShardStats as _quidditch_data_ShardStats, ShardStats__Output as _quidditch_data_ShardStats__Output } from './quidditch/data/ShardStats.js';
import type { SnapshotSource as _quidditch_data_SnapshotSource, SnapshotSource__Output as _quidditch_data_SnapshotSource__Output } from './quidditch/data/SnapshotSource.js';
import type { StoreIndexRequest as _quidditch_data_StoreIndexRequest, StoreIndexRequest__Output as _quidditch_data_StoreIndexRequest__Output } from './quidditch/data/StoreIndexRequest.js';
import type { StoreIndexResponse as _quidditch_data_StoreIndexResponse, StoreIndexResponse__Output as _quidditch_data_StoreIndexResponse__Output } from './quidditch/data/StoreIndexResponse.js';
import type { StoredIndex as _quidditch_data_StoredIndex, StoredIndex__Output as _quidditch_data_StoredIndex__Output } from './quidditch/data/StoredIndex.js';
import type { SyncSnapshotsRequest as _quidditch_data_SyncSnapshotsRequest, SyncSnapshotsRequest__Output as _quidditch_data_SyncSnapshotsRequest__Output } from './quidditch/data/SyncSnapshotsRequest.js';
import type { SyncSnapshotsResponse as _quidditch_data_SyncSnapshotsResponse, SyncSnapshotsResponse__Output as _quidditch_data_SyncSnapshotsResponse__Output } from './quidditch/data/SyncSnapshotsResponse.js';
import type { TotalHits as _quidditch_data_TotalHits, TotalHits__Output as _quidditch_data_TotalHits__Output } from './quidditch/data/TotalHits.js';
import type { UpdateShardRequest as _quidditch_data_UpdateShardRequest, UpdateShardRequest__Output as _quidditch_data_UpdateShardRequest__Output } from './quidditch/data/UpdateShardRequest.js';
import type { UpdateShardResponse as _quidditch_data_UpdateShardResponse, UpdateShardResponse__Output as _quidditch_data_UpdateShardResponse__Output } from './quidditch/data/UpdateShardResponse.js';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  google: {
    protobuf: {
      ListValue: MessageTypeDefinition<_google_protobuf_ListValue, _google_protobuf_ListValue__Output>
      NullValue: EnumTypeDefinition
      Struct: MessageTypeDefinition<_google_protobuf_Struct, _google_protobuf_Struct__Output>
      Timestamp: MessageTypeDefinition<_google_protobuf_Timestamp, _google_protobuf_Timestamp__Output>
      Value: MessageTypeDefinition<_google_protobuf_Value, _google_protobuf_Value__Output>
    }
  }
  quidditch: {
    data: {
      ArchiveCheckOrder: MessageTypeDefinition<_quidditch_data_ArchiveCheckOrder, _quidditch_data_ArchiveCheckOrder__Output>
      ArchiveCheckReport: MessageTypeDefinition<_quidditch_data_ArchiveCheckReport, _quidditch_data_ArchiveCheckReport__Output>
      BulkIndexItem: MessageTypeDefinition<_quidditch_data_BulkIndexItem, _quidditch_data_BulkIndexItem__Output>
      BulkIndexItemResponse: MessageTypeDefinition<_quidditch_data_BulkIndexItemResponse, _quidditch_data_BulkIndexItemResponse__Output>
      BulkIndexRequest: MessageTypeDefinition<_quidditch_data_BulkIndexRequest, _quidditch_data_BulkIndexRequest__Output>
      BulkIndexResponse: MessageTypeDefinition<_quidditch_data_BulkIndexResponse, _quidditch_data_BulkIndexResponse__Output>
      CallRepositoryRequest: MessageTypeDefinition<_quidditch_data_CallRepositoryRequest, _quidditch_data_CallRepositoryRequest__Output>
      CallRepositoryResponse: MessageTypeDefinition<_quidditch_data_CallRepositoryResponse, _quidditch_data_CallRepositoryResponse__Output>
      ChainOrder: MessageTypeDefinition<_quidditch_data_ChainOrder, _quidditch_data_ChainOrder__Output>
      ChainReport: MessageTypeDefinition<_quidditch_data_ChainReport, _quidditch_data_ChainReport__Output>
      CompareCopyRequest: MessageTypeDefinition<_quidditch_data_CompareCopyRequest, _quidditch_data_CompareCopyRequest__Output>
      CompareCopyResponse: MessageTypeDefinition<_quidditch_data_CompareCopyResponse, _quidditch_data_CompareCopyResponse__Output>
      ConnectionProblem: MessageTypeDefinition<_quidditch_data_ConnectionProblem, _quidditch_data_ConnectionProblem__Output>
      CopyLoad: MessageTypeDefinition<_quidditch_data_CopyLoad, _quidditch_data_CopyLoad__Output>
      CopyPeers: MessageTypeDefinition<_quidditch_data_CopyPeers, _quidditch_data_CopyPeers__Output>
      CountRequest: MessageTypeDefinition<_quidditch_data_CountRequest, _quidditch_data_CountRequest__Output>
      CountResponse: MessageTypeDefinition<_quidditch_data_CountResponse, _quidditch_data_CountResponse__Output>
      CreateShardRequest: MessageTypeDefinition<_quidditch_data_CreateShardRequest, _quidditch_data_CreateShardRequest__Output>
      CreateShardResponse: MessageTypeDefinition<_quidditch_data_CreateShardResponse, _quidditch_data_CreateShardResponse__Output>
      DataNodeStats: MessageTypeDefinition<_quidditch_data_DataNodeStats, _quidditch_data_DataNodeStats__Output>
      DataService: SubtypeConstructor<typeof grpc.Client, _quidditch_data_DataServiceClient> & { service: _quidditch_data_DataServiceDefinition }
      DeleteDocumentRequest: MessageTypeDefinition<_quidditch_data_DeleteDocumentRequest, _quidditch_data_DeleteDocumentRequest__Output>
      DeleteDocumentResponse: MessageTypeDefinition<_quidditch_data_DeleteDocumentResponse, _quidditch_data_DeleteDocumentResponse__Output>
      DeleteShardRequest: MessageTypeDefinition<_quidditch_data_DeleteShardRequest, _quidditch_data_DeleteShardRequest__Output>
      DeleteShardResponse: MessageTypeDefinition<_quidditch_data_DeleteShardResponse, _quidditch_data_DeleteShardResponse__Output>
      DescribeIndexRequest: MessageTypeDefinition<_quidditch_data_DescribeIndexRequest, _quidditch_data_DescribeIndexRequest__Output>
      DescribeIndexResponse: MessageTypeDefinition<_quidditch_data_DescribeIndexResponse, _quidditch_data_DescribeIndexResponse__Output>
      FlushShardRequest: MessageTypeDefinition<_quidditch_data_FlushShardRequest, _quidditch_data_FlushShardRequest__Output>
      FlushShardResponse: MessageTypeDefinition<_quidditch_data_FlushShardResponse, _quidditch_data_FlushShardResponse__Output>
      GetDocumentRequest: MessageTypeDefinition<_quidditch_data_GetDocumentRequest, _quidditch_data_GetDocumentRequest__Output>
      GetDocumentResponse: MessageTypeDefinition<_quidditch_data_GetDocumentResponse, _quidditch_data_GetDocumentResponse__Output>
      GetNodeStatsRequest: MessageTypeDefinition<_quidditch_data_GetNodeStatsRequest, _quidditch_data_GetNodeStatsRequest__Output>
      GetShardInfoRequest: MessageTypeDefinition<_quidditch_data_GetShardInfoRequest, _quidditch_data_GetShardInfoRequest__Output>
      GetShardStatsRequest: MessageTypeDefinition<_quidditch_data_GetShardStatsRequest, _quidditch_data_GetShardStatsRequest__Output>
      IndexDocumentRequest: MessageTypeDefinition<_quidditch_data_IndexDocumentRequest, _quidditch_data_IndexDocumentRequest__Output>
      IndexDocumentResponse: MessageTypeDefinition<_quidditch_data_IndexDocumentResponse, _quidditch_data_IndexDocumentResponse__Output>
      LeaderIdentity: MessageTypeDefinition<_quidditch_data_LeaderIdentity, _quidditch_data_LeaderIdentity__Output>
      LoadReport: MessageTypeDefinition<_quidditch_data_LoadReport, _quidditch_data_LoadReport__Output>
      PeerCopy: MessageTypeDefinition<_quidditch_data_PeerCopy, _quidditch_data_PeerCopy__Output>
      RecoverySource: EnumTypeDefinition
      RefreshShardRequest: MessageTypeDefinition<_quidditch_data_RefreshShardRequest, _quidditch_data_RefreshShardRequest__Output>
      RefreshShardResponse: MessageTypeDefinition<_quidditch_data_RefreshShardResponse, _quidditch_data_RefreshShardResponse__Output>
      Repository: MessageTypeDefinition<_quidditch_data_Repository, _quidditch_data_Repository__Output>
      RestoreTestOrder: MessageTypeDefinition<_quidditch_data_RestoreTestOrder, _quidditch_data_RestoreTestOrder__Output>
      RestoreTestReport: MessageTypeDefinition<_quidditch_data_RestoreTestReport, _quidditch_data_RestoreTestReport__Output>
      SearchHit: MessageTypeDefinition<_quidditch_data_SearchHit, _quidditch_data_SearchHit__Output>
      SearchHits: MessageTypeDefinition<_quidditch_data_SearchHits, _quidditch_data_SearchHits__Output>
      SearchRequest: MessageTypeDefinition<_quidditch_data_SearchRequest, _quidditch_data_SearchRequest__Output>
      SearchResponse: MessageTypeDefinition<_quidditch_data_SearchResponse, _quidditch_data_SearchResponse__Output>
      ShardInfo: MessageTypeDefinition<_quidditch_data_ShardInfo, _quidditch_data_ShardInfo__Output>
      ShardOrder: MessageTypeDefinition<_quidditch_data_ShardOrder, _quidditch_data_ShardOrder__Output>
      ShardSearchStats: MessageTypeDefinition<_quidditch_data_ShardSearchStats, _quidditch_data_ShardSearchStats__Output>
      ShardSnapshot: MessageTypeDefinition<_quidditch_data_ShardSnapshot, _quidditch_data_ShardSnapshot__Output>
      ShardStats: MessageTypeDefinition<_quidditch_data_ShardStats, _quidditch_data_ShardStats__Output>
      SnapshotSource: MessageTypeDefinition<_quidditch_data_SnapshotSource, _quidditch_data_SnapshotSource__Output>
      StoreIndexRequest: MessageTypeDefinition<_quidditch_data_StoreIndexRequest, _quidditch_data_StoreIndexRequest__Output>
      StoreIndexResponse: MessageTypeDefinition<_quidditch_data_StoreIndexResponse, _quidditch_data_StoreIndexResponse__Output>
      StoredIndex: MessageTypeDefinition<_quidditch_data_StoredIndex, _quidditch_data_StoredIndex__Output>
      SyncSnapshotsRequest: MessageTypeDefinition<_quidditch_data_SyncSnapshotsRequest, _quidditch_data_SyncSnapshotsRequest__Output>
      SyncSnapshotsResponse: MessageTypeDefinition<_quidditch_data_SyncSnapshotsResponse, _quidditch_data_SyncSnapshotsResponse__Output>
      TotalHits: MessageTypeDefinition<_quidditch_data_TotalHits, _quidditch_data_TotalHits__Output>
      UpdateShardRequest: MessageTypeDefinition<_quidditch_data_UpdateShardRequest, _quidditch_data_UpdateShardRequest__Output>
      UpdateShardResponse: MessageTypeDefinition<_quidditch_data_UpdateShardResponse, _quidditch_data_UpdateShardResponse__Output>
    }
  }
}

