// Original file: proto/data.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { BulkIndexRequest as _quidditch_data_BulkIndexRequest, BulkIndexRequest__Output as _quidditch_data_BulkIndexRequest__Output } from '../../quidditch/data/BulkIndexRequest.js';
import type { BulkIndexResponse as _quidditch_data_BulkIndexResponse, BulkIndexResponse__Output as _quidditch_data_BulkIndexResponse__Output } from '../../quidditch/data/BulkIndexResponse.js';
import type { CallRepositoryRequest as _quidditch_data_CallRepositoryRequest, CallRepositoryRequest__Output as _quidditch_data_CallRepositoryRequest__Output } from '../../quidditch/data/CallRepositoryRequest.js';
import type { CallRepositoryResponse as _quidditch_data_CallRepositoryResponse, CallRepositoryResponse__Output as _quidditch_data_CallRepositoryResponse__Output } from '../../quidditch/data/CallRepositoryResponse.js';
import type { CompareCopyRequest as _quidditch_data_CompareCopyRequest, CompareCopyRequest__Output as _quidditch_data_CompareCopyRequest__Output } from '../../quidditch/data/CompareCopyRequest.js';
import type { CompareCopyResponse as _quidditch_data_CompareCopyResponse, CompareCopyResponse__Output as _quidditch_data_CompareCopyResponse__Output } from '../../quidditch/data/CompareCopyResponse.js';
import type { CountRequest as _quidditch_data_CountRequest, CountRequest__Output as _quidditch_data_CountRequest__Output } from '../../quidditch/data/CountRequest.js';
import type { CountResponse as _quidditch_data_CountResponse, CountResponse__Output as _quidditch_data_CountResponse__Output } from '../../quidditch/data/CountResponse.js';
import type { CreateShardRequest as _quidditch_data_CreateShardRequest, CreateShardRequest__Output as _quidditch_data_CreateShardRequest__Output } from '../../quidditch/data/CreateShardRequest.js';
import type { CreateShardResponse as _quidditch_data_CreateShardResponse, CreateShardResponse__Output as _quidditch_data_CreateShardResponse__Output } from '../../quidditch/data/CreateShardResponse.js';
import type { DataNodeStats as _quidditch_data_DataNodeStats, DataNodeStats__Output as _quidditch_data_DataNodeStats__Output } from '../../quidditch/data/DataNodeStats.js';
import type { DeleteDocumentRequest as _quidditch_data_DeleteDocumentRequest, DeleteDocumentRequest__Output as _quidditch_data_DeleteDocumentRequest__Output } from '../../quidditch/data/DeleteDocumentRequest.js';
import type { DeleteDocumentResponse as _quidditch_data_DeleteDocumentResponse, DeleteDocumentResponse__Output as _quidditch_data_DeleteDocumentResponse__Output } from '../../quidditch/data/DeleteDocumentResponse.js';
import type { DeleteShardRequest as _quidditch_data_DeleteShardRequest, DeleteShardRequest__Output as _quidditch_data_DeleteShardRequest__Output } from '../../quidditch/data/DeleteShardRequest.js';
import type { DeleteShardResponse as _quidditch_data_DeleteShardResponse, DeleteShardResponse__Output as _quidditch_data_DeleteShardResponse__Output } from '../../quidditch/data/DeleteShardResponse.js';
import type { DescribeIndexRequest as _quidditch_data_DescribeIndexRequest, DescribeIndexRequest__Output as _quidditch_data_DescribeIndexRequest__Output } from '../../quidditch/data/DescribeIndexRequest.js';
import type { DescribeIndexResponse as _quidditch_data_DescribeIndexResponse, DescribeIndexResponse__Output as _quidditch_data_DescribeIndexResponse__Output } from '../../quidditch/data/DescribeIndexResponse.js';
import type { FlushShardRequest as _quidditch_data_FlushShardRequest, FlushShardRequest__Output as _quidditch_data_FlushShardRequest__Output } from '../../quidditch/data/FlushShardRequest.js';
import type { FlushShardResponse as _quidditch_data_FlushShardResponse, FlushShardResponse__Output as _quidditch_data_FlushShardResponse__Output } from '../../quidditch/data/FlushShardResponse.js';
import type { GetDocumentRequest as _quidditch_data_GetDocumentRequest, GetDocumentRequest__Output as _quidditch_data_GetDocumentRequest__Output } from '../../quidditch/data/GetDocumentRequest.js';
import type { GetDocumentResponse as _quidditch_data_GetDocumentResponse, GetDocumentResponse__Output as _quidditch_data_GetDocumentResponse__Output } from '../../quidditch/data/GetDocumentResponse.js';
import type { GetNodeStatsRequest as _quidditch_data_GetNodeStatsRequest, GetNodeStatsRequest__Output as _quidditch_data_GetNodeStatsRequest__Output } from '../../quidditch/data/GetNodeStatsRequest.js';
import type { GetShardInfoRequest as _quidditch_data_GetShardInfoRequest, GetShardInfoRequest__Output as _quidditch_data_GetShardInfoRequest__Output } from '../../quidditch/data/GetShardInfoRequest.js';
import type { GetShardStatsRequest as _quidditch_data_GetShardStatsRequest, GetShardStatsRequest__Output as _quidditch_data_GetShardStatsRequest__Output } from '../../quidditch/data/GetShardStatsRequest.js';
import type { IndexDocumentRequest as _quidditch_data_IndexDocumentRequest, IndexDocumentRequest__Output as _quidditch_data_IndexDocumentRequest__Output } from '../../quidditch/data/IndexDocumentRequest.js';
import type { IndexDocumentResponse as _quidditch_data_IndexDocumentResponse, IndexDocumentResponse__Output as _quidditch_data_IndexDocumentResponse__Output } from '../../quidditch/data/IndexDocumentResponse.js';
import type { RefreshShardRequest as _quidditch_data_RefreshShardRequest, RefreshShardRequest__Output as _quidditch_data_RefreshShardRequest__Output } from '../../quidditch/data/RefreshShardRequest.js';
import type { RefreshShardResponse as _quidditch_data_RefreshShardResponse, RefreshShardResponse__Output as _quidditch_data_RefreshShardResponse__Output } from '../../quidditch/data/RefreshShardResponse.js';
import type { SearchRequest as _quidditch_data_SearchRequest, SearchRequest__Output as _quidditch_data_SearchRequest__Output } from '../../quidditch/data/SearchRequest.js';
import type { SearchResponse as _quidditch_data_SearchResponse, SearchResponse__Output as _quidditch_data_SearchResponse__Output } from '../../quidditch/data/SearchResponse.js';
import type { ShardInfo as _quidditch_data_ShardInfo, ShardInfo__Output as _quidditch_data_ShardInfo__Output } from '../../quidditch/data/ShardInfo.js';
import type { ShardStats as _quidditch_data_ShardStats, ShardStats__Output as _quidditch_data_ShardStats__Output } from '../../quidditch/data/ShardStats.js';
import type { StoreIndexRequest as _quidditch_data_StoreIndexRequest, StoreIndexRequest__Output as _quidditch_data_StoreIndexRequest__Output } from '../../quidditch/data/StoreIndexRequest.js';
import type { StoreIndexResponse as _quidditch_data_StoreIndexResponse, StoreIndexResponse__Output as _quidditch_data_StoreIndexResponse__Output } from '../../quidditch/data/StoreIndexResponse.js';
import type { SyncSnapshotsRequest as _quidditch_data_SyncSnapshotsRequest, SyncSnapshotsRequest__Output as _quidditch_data_SyncSnapshotsRequest__Output } from '../../quidditch/data/SyncSnapshotsRequest.js';
import type { SyncSnapshotsResponse as _quidditch_data_SyncSnapshotsResponse, SyncSnapshotsResponse__Output as _quidditch_data_SyncSnapshotsResponse__Output } from '../../quidditch/data/SyncSnapshotsResponse.js';
import type { UpdateShardRequest as _quidditch_data_UpdateShardRequest, UpdateShardRequest__Output as _quidditch_data_UpdateShardRequest__Output } from '../../quidditch/data/UpdateShardRequest.js';
import type { UpdateShardResponse as _quidditch_data_UpdateShardResponse, UpdateShardResponse__Output as _quidditch_data_UpdateShardResponse__Output } from '../../quidditch/data/UpdateShardResponse.js';

export interface DataServiceClient extends grpc.Client {
  BulkIndex(argument: _quidditch_data_BulkIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_BulkIndexResponse__Output>): grpc.ClientUnaryCall;
  BulkIndex(argument: _quidditch_data_BulkIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_BulkIndexResponse__Output>): grpc.ClientUnaryCall;
  BulkIndex(argument: _quidditch_data_BulkIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_BulkIndexResponse__Output>): grpc.ClientUnaryCall;
  BulkIndex(argument: _quidditch_data_BulkIndexRequest, callback: grpc.requestCallback<_quidditch_data_BulkIndexResponse__Output>): grpc.ClientUnaryCall;
  bulkIndex(argument: _quidditch_data_BulkIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_BulkIndexResponse__Output>): grpc.ClientUnaryCall;
  bulkIndex(argument: _quidditch_data_BulkIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_BulkIndexResponse__Output>): grpc.ClientUnaryCall;
  bulkIndex(argument: _quidditch_data_BulkIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_BulkIndexResponse__Output>): grpc.ClientUnaryCall;
  bulkIndex(argument: _quidditch_data_BulkIndexRequest, callback: grpc.requestCallback<_quidditch_data_BulkIndexResponse__Output>): grpc.ClientUnaryCall;
  
  CallRepository(argument: _quidditch_data_CallRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CallRepositoryResponse__Output>): grpc.ClientUnaryCall;
  CallRepository(argument: _quidditch_data_CallRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_CallRepositoryResponse__Output>): grpc.ClientUnaryCall;
  CallRepository(argument: _quidditch_data_CallRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CallRepositoryResponse__Output>): grpc.ClientUnaryCall;
  CallRepository(argument: _quidditch_data_CallRepositoryRequest, callback: grpc.requestCallback<_quidditch_data_CallRepositoryResponse__Output>): grpc.ClientUnaryCall;
  callRepository(argument: _quidditch_data_CallRepositoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CallRepositoryResponse__Output>): grpc.ClientUnaryCall;
  callRepository(argument: _quidditch_data_CallRepositoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_CallRepositoryResponse__Output>): grpc.ClientUnaryCall;
  callRepository(argument: _quidditch_data_CallRepositoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CallRepositoryResponse__Output>): grpc.ClientUnaryCall;
  callRepository(argument: _quidditch_data_CallRepositoryRequest, callback: grpc.requestCallback<_quidditch_data_CallRepositoryResponse__Output>): grpc.ClientUnaryCall;
  
  CompareCopy(argument: _quidditch_data_CompareCopyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CompareCopyResponse__Output>): grpc.ClientUnaryCall;
  CompareCopy(argument: _quidditch_data_CompareCopyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_CompareCopyResponse__Output>): grpc.ClientUnaryCall;
  CompareCopy(argument: _quidditch_data_CompareCopyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CompareCopyResponse__Output>): grpc.ClientUnaryCall;
  CompareCopy(argument: _quidditch_data_CompareCopyRequest, callback: grpc.requestCallback<_quidditch_data_CompareCopyResponse__Output>): grpc.ClientUnaryCall;
  compareCopy(argument: _quidditch_data_CompareCopyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CompareCopyResponse__Output>): grpc.ClientUnaryCall;
  compareCopy(argument: _quidditch_data_CompareCopyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_CompareCopyResponse__Output>): grpc.ClientUnaryCall;
  compareCopy(argument: _quidditch_data_CompareCopyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CompareCopyResponse__Output>): grpc.ClientUnaryCall;
  compareCopy(argument: _quidditch_data_CompareCopyRequest, callback: grpc.requestCallback<_quidditch_data_CompareCopyResponse__Output>): grpc.ClientUnaryCall;
  
  Count(argument: _quidditch_data_CountRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CountResponse__Output>): grpc.ClientUnaryCall;
  Count(argument: _quidditch_data_CountRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_CountResponse__Output>): grpc.ClientUnaryCall;
  Count(argument: _quidditch_data_CountRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CountResponse__Output>): grpc.ClientUnaryCall;
  Count(argument: _quidditch_data_CountRequest, callback: grpc.requestCallback<_quidditch_data_CountResponse__Output>): grpc.ClientUnaryCall;
  count(argument: _quidditch_data_CountRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CountResponse__Output>): grpc.ClientUnaryCall;
  count(argument: _quidditch_data_CountRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_CountResponse__Output>): grpc.ClientUnaryCall;
  count(argument: _quidditch_data_CountRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CountResponse__Output>): grpc.ClientUnaryCall;
  count(argument: _quidditch_data_CountRequest, callback: grpc.requestCallback<_quidditch_data_CountResponse__Output>): grpc.ClientUnaryCall;
  
  CreateShard(argument: _quidditch_data_CreateShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CreateShardResponse__Output>): grpc.ClientUnaryCall;
  CreateShard(argument: _quidditch_data_CreateShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_CreateShardResponse__Output>): grpc.ClientUnaryCall;
  CreateShard(argument: _quidditch_data_CreateShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CreateShardResponse__Output>): grpc.ClientUnaryCall;
  CreateShard(argument: _quidditch_data_CreateShardRequest, callback: grpc.requestCallback<_quidditch_data_CreateShardResponse__Output>): grpc.ClientUnaryCall;
  createShard(argument: _quidditch_data_CreateShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CreateShardResponse__Output>): grpc.ClientUnaryCall;
  createShard(argument: _quidditch_data_CreateShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_CreateShardResponse__Output>): grpc.ClientUnaryCall;
  createShard(argument: _quidditch_data_CreateShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_CreateShardResponse__Output>): grpc.ClientUnaryCall;
  createShard(argument: _quidditch_data_CreateShardRequest, callback: grpc.requestCallback<_quidditch_data_CreateShardResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteDocument(argument: _quidditch_data_DeleteDocumentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DeleteDocumentResponse__Output>): grpc.ClientUnaryCall;
  DeleteDocument(argument: _quidditch_data_DeleteDocumentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_DeleteDocumentResponse__Output>): grpc.ClientUnaryCall;
  DeleteDocument(argument: _quidditch_data_DeleteDocumentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DeleteDocumentResponse__Output>): grpc.ClientUnaryCall;
  DeleteDocument(argument: _quidditch_data_DeleteDocumentRequest, callback: grpc.requestCallback<_quidditch_data_DeleteDocumentResponse__Output>): grpc.ClientUnaryCall;
  deleteDocument(argument: _quidditch_data_DeleteDocumentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DeleteDocumentResponse__Output>): grpc.ClientUnaryCall;
  deleteDocument(argument: _quidditch_data_DeleteDocumentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_DeleteDocumentResponse__Output>): grpc.ClientUnaryCall;
  deleteDocument(argument: _quidditch_data_DeleteDocumentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DeleteDocumentResponse__Output>): grpc.ClientUnaryCall;
  deleteDocument(argument: _quidditch_data_DeleteDocumentRequest, callback: grpc.requestCallback<_quidditch_data_DeleteDocumentResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteShard(argument: _quidditch_data_DeleteShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DeleteShardResponse__Output>): grpc.ClientUnaryCall;
  DeleteShard(argument: _quidditch_data_DeleteShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_DeleteShardResponse__Output>): grpc.ClientUnaryCall;
  DeleteShard(argument: _quidditch_data_DeleteShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DeleteShardResponse__Output>): grpc.ClientUnaryCall;
  DeleteShard(argument: _quidditch_data_DeleteShardRequest, callback: grpc.requestCallback<_quidditch_data_DeleteShardResponse__Output>): grpc.ClientUnaryCall;
  deleteShard(argument: _quidditch_data_DeleteShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DeleteShardResponse__Output>): grpc.ClientUnaryCall;
  deleteShard(argument: _quidditch_data_DeleteShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_DeleteShardResponse__Output>): grpc.ClientUnaryCall;
  deleteShard(argument: _quidditch_data_DeleteShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DeleteShardResponse__Output>): grpc.ClientUnaryCall;
  deleteShard(argument: _quidditch_data_DeleteShardRequest, callback: grpc.requestCallback<_quidditch_data_DeleteShardResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeIndex(argument: _quidditch_data_DescribeIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DescribeIndexResponse__Output>): grpc.ClientUnaryCall;
  DescribeIndex(argument: _quidditch_data_DescribeIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_DescribeIndexResponse__Output>): grpc.ClientUnaryCall;
  DescribeIndex(argument: _quidditch_data_DescribeIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DescribeIndexResponse__Output>): grpc.ClientUnaryCall;
  DescribeIndex(argument: _quidditch_data_DescribeIndexRequest, callback: grpc.requestCallback<_quidditch_data_DescribeIndexResponse__Output>): grpc.ClientUnaryCall;
  describeIndex(argument: _quidditch_data_DescribeIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DescribeIndexResponse__Output>): grpc.ClientUnaryCall;
  describeIndex(argument: _quidditch_data_DescribeIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_DescribeIndexResponse__Output>): grpc.ClientUnaryCall;
  describeIndex(argument: _quidditch_data_DescribeIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DescribeIndexResponse__Output>): grpc.ClientUnaryCall;
  describeIndex(argument: _quidditch_data_DescribeIndexRequest, callback: grpc.requestCallback<_quidditch_data_DescribeIndexResponse__Output>): grpc.ClientUnaryCall;
  
  FlushShard(argument: _quidditch_data_FlushShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_FlushShardResponse__Output>): grpc.ClientUnaryCall;
  FlushShard(argument: _quidditch_data_FlushShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_FlushShardResponse__Output>): grpc.ClientUnaryCall;
  FlushShard(argument: _quidditch_data_FlushShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_FlushShardResponse__Output>): grpc.ClientUnaryCall;
  FlushShard(argument: _quidditch_data_FlushShardRequest, callback: grpc.requestCallback<_quidditch_data_FlushShardResponse__Output>): grpc.ClientUnaryCall;
  flushShard(argument: _quidditch_data_FlushShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_FlushShardResponse__Output>): grpc.ClientUnaryCall;
  flushShard(argument: _quidditch_data_FlushShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_FlushShardResponse__Output>): grpc.ClientUnaryCall;
  flushShard(argument: _quidditch_data_FlushShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_FlushShardResponse__Output>): grpc.ClientUnaryCall;
  flushShard(argument: _quidditch_data_FlushShardRequest, callback: grpc.requestCallback<_quidditch_data_FlushShardResponse__Output>): grpc.ClientUnaryCall;
  
  GetDocument(argument: _quidditch_data_GetDocumentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_GetDocumentResponse__Output>): grpc.ClientUnaryCall;
  GetDocument(argument: _quidditch_data_GetDocumentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_GetDocumentResponse__Output>): grpc.ClientUnaryCall;
  GetDocument(argument: _quidditch_data_GetDocumentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_GetDocumentResponse__Output>): grpc.ClientUnaryCall;
  GetDocument(argument: _quidditch_data_GetDocumentRequest, callback: grpc.requestCallback<_quidditch_data_GetDocumentResponse__Output>): grpc.ClientUnaryCall;
  getDocument(argument: _quidditch_data_GetDocumentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_GetDocumentResponse__Output>): grpc.ClientUnaryCall;
  getDocument(argument: _quidditch_data_GetDocumentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_GetDocumentResponse__Output>): grpc.ClientUnaryCall;
  getDocument(argument: _quidditch_data_GetDocumentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_GetDocumentResponse__Output>): grpc.ClientUnaryCall;
  getDocument(argument: _quidditch_data_GetDocumentRequest, callback: grpc.requestCallback<_quidditch_data_GetDocumentResponse__Output>): grpc.ClientUnaryCall;
  
  GetNodeStats(argument: _quidditch_data_GetNodeStatsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DataNodeStats__Output>): grpc.ClientUnaryCall;
  GetNodeStats(argument: _quidditch_data_GetNodeStatsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_DataNodeStats__Output>): grpc.ClientUnaryCall;
  GetNodeStats(argument: _quidditch_data_GetNodeStatsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DataNodeStats__Output>): grpc.ClientUnaryCall;
  GetNodeStats(argument: _quidditch_data_GetNodeStatsRequest, callback: grpc.requestCallback<_quidditch_data_DataNodeStats__Output>): grpc.ClientUnaryCall;
  getNodeStats(argument: _quidditch_data_GetNodeStatsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DataNodeStats__Output>): grpc.ClientUnaryCall;
  getNodeStats(argument: _quidditch_data_GetNodeStatsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_DataNodeStats__Output>): grpc.ClientUnaryCall;
  getNodeStats(argument: _quidditch_data_GetNodeStatsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_DataNodeStats__Output>): grpc.ClientUnaryCall;
  getNodeStats(argument: _quidditch_data_GetNodeStatsRequest, callback: grpc.requestCallback<_quidditch_data_DataNodeStats__Output>): grpc.ClientUnaryCall;
  
  GetShardInfo(argument: _quidditch_data_GetShardInfoRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_ShardInfo__Output>): grpc.ClientUnaryCall;
  GetShardInfo(argument: _quidditch_data_GetShardInfoRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_ShardInfo__Output>): grpc.ClientUnaryCall;
  GetShardInfo(argument: _quidditch_data_GetShardInfoRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_ShardInfo__Output>): grpc.ClientUnaryCall;
  GetShardInfo(argument: _quidditch_data_GetShardInfoRequest, callback: grpc.requestCallback<_quidditch_data_ShardInfo__Output>): grpc.ClientUnaryCall;
  getShardInfo(argument: _quidditch_data_GetShardInfoRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_ShardInfo__Output>): grpc.ClientUnaryCall;
  getShardInfo(argument: _quidditch_data_GetShardInfoRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_ShardInfo__Output>): grpc.ClientUnaryCall;
  getShardInfo(argument: _quidditch_data_GetShardInfoRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_ShardInfo__Output>): grpc.ClientUnaryCall;
  getShardInfo(argument: _quidditch_data_GetShardInfoRequest, callback: grpc.requestCallback<_quidditch_data_ShardInfo__Output>): grpc.ClientUnaryCall;
  
  GetShardStats(argument: _quidditch_data_GetShardStatsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_ShardStats__Output>): grpc.ClientUnaryCall;
  GetShardStats(argument: _quidditch_data_GetShardStatsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_ShardStats__Output>): grpc.ClientUnaryCall;
  GetShardStats(argument: _quidditch_data_GetShardStatsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_ShardStats__Output>): grpc.ClientUnaryCall;
  GetShardStats(argument: _quidditch_data_GetShardStatsRequest, callback: grpc.requestCallback<_quidditch_data_ShardStats__Output>): grpc.ClientUnaryCall;
  getShardStats(argument: _quidditch_data_GetShardStatsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_ShardStats__Output>): grpc.ClientUnaryCall;
  getShardStats(argument: _quidditch_data_GetShardStatsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_ShardStats__Output>): grpc.ClientUnaryCall;
  getShardStats(argument: _quidditch_data_GetShardStatsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_ShardStats__Output>): grpc.ClientUnaryCall;
  getShardStats(argument: _quidditch_data_GetShardStatsRequest, callback: grpc.requestCallback<_quidditch_data_ShardStats__Output>): grpc.ClientUnaryCall;
  
  IndexDocument(argument: _quidditch_data_IndexDocumentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_IndexDocumentResponse__Output>): grpc.ClientUnaryCall;
  IndexDocument(argument: _quidditch_data_IndexDocumentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_IndexDocumentResponse__Output>): grpc.ClientUnaryCall;
  IndexDocument(argument: _quidditch_data_IndexDocumentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_IndexDocumentResponse__Output>): grpc.ClientUnaryCall;
  IndexDocument(argument: _quidditch_data_IndexDocumentRequest, callback: grpc.requestCallback<_quidditch_data_IndexDocumentResponse__Output>): grpc.ClientUnaryCall;
  indexDocument(argument: _quidditch_data_IndexDocumentRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_IndexDocumentResponse__Output>): grpc.ClientUnaryCall;
  indexDocument(argument: _quidditch_data_IndexDocumentRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_IndexDocumentResponse__Output>): grpc.ClientUnaryCall;
  indexDocument(argument: _quidditch_data_IndexDocumentRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_IndexDocumentResponse__Output>): grpc.ClientUnaryCall;
  indexDocument(argument: _quidditch_data_IndexDocumentRequest, callback: grpc.requestCallback<_quidditch_data_IndexDocumentResponse__Output>): grpc.ClientUnaryCall;
  
  RefreshShard(argument: _quidditch_data_RefreshShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_RefreshShardResponse__Output>): grpc.ClientUnaryCall;
  RefreshShard(argument: _quidditch_data_RefreshShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_RefreshShardResponse__Output>): grpc.ClientUnaryCall;
  RefreshShard(argument: _quidditch_data_RefreshShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_RefreshShardResponse__Output>): grpc.ClientUnaryCall;
  RefreshShard(argument: _quidditch_data_RefreshShardRequest, callback: grpc.requestCallback<_quidditch_data_RefreshShardResponse__Output>): grpc.ClientUnaryCall;
  refreshShard(argument: _quidditch_data_RefreshShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_RefreshShardResponse__Output>): grpc.ClientUnaryCall;
  refreshShard(argument: _quidditch_data_RefreshShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_RefreshShardResponse__Output>): grpc.ClientUnaryCall;
  refreshShard(argument: _quidditch_data_RefreshShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_RefreshShardResponse__Output>): grpc.ClientUnaryCall;
  refreshShard(argument: _quidditch_data_RefreshShardRequest, callback: grpc.requestCallback<_quidditch_data_RefreshShardResponse__Output>): grpc.ClientUnaryCall;
  
  Search(argument: _quidditch_data_SearchRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_SearchResponse__Output>): grpc.ClientUnaryCall;
  Search(argument: _quidditch_data_SearchRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_SearchResponse__Output>): grpc.ClientUnaryCall;
  Search(argument: _quidditch_data_SearchRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_SearchResponse__Output>): grpc.ClientUnaryCall;
  Search(argument: _quidditch_data_SearchRequest, callback: grpc.requestCallback<_quidditch_data_SearchResponse__Output>): grpc.ClientUnaryCall;
  search(argument: _quidditch_data_SearchRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_SearchResponse__Output>): grpc.ClientUnaryCall;
  search(argument: _quidditch_data_SearchRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_SearchResponse__Output>): grpc.ClientUnaryCall;
  search(argument: _quidditch_data_SearchRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_SearchResponse__Output>): grpc.ClientUnaryCall;
  search(argument: _quidditch_data_SearchRequest, callback: grpc.requestCallback<_quidditch_data_SearchResponse__Output>): grpc.ClientUnaryCall;
  
  StoreIndex(argument: _quidditch_data_StoreIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_StoreIndexResponse__Output>): grpc.ClientUnaryCall;
  StoreIndex(argument: _quidditch_data_StoreIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_StoreIndexResponse__Output>): grpc.ClientUnaryCall;
  StoreIndex(argument: _quidditch_data_StoreIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_StoreIndexResponse__Output>): grpc.ClientUnaryCall;
  StoreIndex(argument: _quidditch_data_StoreIndexRequest, callback: grpc.requestCallback<_quidditch_data_StoreIndexResponse__Output>): grpc.ClientUnaryCall;
  storeIndex(argument: _quidditch_data_StoreIndexRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_StoreIndexResponse__Output>): grpc.ClientUnaryCall;
  storeIndex(argument: _quidditch_data_StoreIndexRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_StoreIndexResponse__Output>): grpc.ClientUnaryCall;
  storeIndex(argument: _quidditch_data_StoreIndexRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_StoreIndexResponse__Output>): grpc.ClientUnaryCall;
  storeIndex(argument: _quidditch_data_StoreIndexRequest, callback: grpc.requestCallback<_quidditch_data_StoreIndexResponse__Output>): grpc.ClientUnaryCall;
  
  SyncSnapshots(argument: _quidditch_data_SyncSnapshotsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_SyncSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  SyncSnapshots(argument: _quidditch_data_SyncSnapshotsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_SyncSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  SyncSnapshots(argument: _quidditch_data_SyncSnapshotsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_SyncSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  SyncSnapshots(argument: _quidditch_data_SyncSnapshotsRequest, callback: grpc.requestCallback<_quidditch_data_SyncSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  syncSnapshots(argument: _quidditch_data_SyncSnapshotsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_SyncSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  syncSnapshots(argument: _quidditch_data_SyncSnapshotsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_SyncSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  syncSnapshots(argument: _quidditch_data_SyncSnapshotsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_SyncSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  syncSnapshots(argument: _quidditch_data_SyncSnapshotsRequest, callback: grpc.requestCallback<_quidditch_data_SyncSnapshotsResponse__Output>): grpc.ClientUnaryCall;
  
  UpdateShard(argument: _quidditch_data_UpdateShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_UpdateShardResponse__Output>): grpc.ClientUnaryCall;
  UpdateShard(argument: _quidditch_data_UpdateShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_UpdateShardResponse__Output>): grpc.ClientUnaryCall;
  UpdateShard(argument: _quidditch_data_UpdateShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_UpdateShardResponse__Output>): grpc.ClientUnaryCall;
  UpdateShard(argument: _quidditch_data_UpdateShardRequest, callback: grpc.requestCallback<_quidditch_data_UpdateShardResponse__Output>): grpc.ClientUnaryCall;
  updateShard(argument: _quidditch_data_UpdateShardRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_UpdateShardResponse__Output>): grpc.ClientUnaryCall;
  updateShard(argument: _quidditch_data_UpdateShardRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_data_UpdateShardResponse__Output>): grpc.ClientUnaryCall;
  updateShard(argument: _quidditch_data_UpdateShardRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_data_UpdateShardResponse__Output>): grpc.ClientUnaryCall;
  updateShard(argument: _quidditch_data_UpdateShardRequest, callback: grpc.requestCallback<_quidditch_data_UpdateShardResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface DataServiceHandlers extends grpc.UntypedServiceImplementation {
  BulkIndex: grpc.handleUnaryCall<_quidditch_data_BulkIndexRequest__Output, _quidditch_data_BulkIndexResponse>;
  
  CallRepository: grpc.handleUnaryCall<_quidditch_data_CallRepositoryRequest__Output, _quidditch_data_CallRepositoryResponse>;
  
  CompareCopy: grpc.handleUnaryCall<_quidditch_data_CompareCopyRequest__Output, _quidditch_data_CompareCopyResponse>;
  
  Count: grpc.handleUnaryCall<_quidditch_data_CountRequest__Output, _quidditch_data_CountResponse>;
  
  CreateShard: grpc.handleUnaryCall<_quidditch_data_CreateShardRequest__Output, _quidditch_data_CreateShardResponse>;
  
  DeleteDocument: grpc.handleUnaryCall<_quidditch_data_DeleteDocumentRequest__Output, _quidditch_data_DeleteDocumentResponse>;
  
  DeleteShard: grpc.handleUnaryCall<_quidditch_data_DeleteShardRequest__Output, _quidditch_data_DeleteShardResponse>;
  
  DescribeIndex: grpc.handleUnaryCall<_quidditch_data_DescribeIndexRequest__Output, _quidditch_data_DescribeIndexResponse>;
  
  FlushShard: grpc.handleUnaryCall<_quidditch_data_FlushShardRequest__Output, _quidditch_data_FlushShardResponse>;
  
  GetDocument: grpc.handleUnaryCall<_quidditch_data_GetDocumentRequest__Output, _quidditch_data_GetDocumentResponse>;
  
  GetNodeStats: grpc.handleUnaryCall<_quidditch_data_GetNodeStatsRequest__Output, _quidditch_data_DataNodeStats>;
  
  GetShardInfo: grpc.handleUnaryCall<_quidditch_data_GetShardInfoRequest__Output, _quidditch_data_ShardInfo>;
  
  GetShardStats: grpc.handleUnaryCall<_quidditch_data_GetShardStatsRequest__Output, _quidditch_data_ShardStats>;
  
  IndexDocument: grpc.handleUnaryCall<_quidditch_data_IndexDocumentRequest__Output, _quidditch_data_IndexDocumentResponse>;
  
  RefreshShard: grpc.handleUnaryCall<_quidditch_data_RefreshShardRequest__Output, _quidditch_data_RefreshShardResponse>;
  
  Search: grpc.handleUnaryCall<_quidditch_data_SearchRequest__Output, _quidditch_data_SearchResponse>;
  
  StoreIndex: grpc.handleUnaryCall<_quidditch_data_StoreIndexRequest__Output, _quidditch_data_StoreIndexResponse>;
  
  SyncSnapshots: grpc.handleUnaryCall<_quidditch_data_SyncSnapshotsRequest__Output, _quidditch_data_SyncSnapshotsResponse>;
  
  UpdateShard: grpc.handleUnaryCall<_quidditch_data_UpdateShardRequest__Output, _quidditch_data_UpdateShardResponse>;
  
}

export interface DataServiceDefinition extends grpc.ServiceDefinition {
  BulkIndex: MethodDefinition<_quidditch_data_BulkIndexRequest, _quidditch_data_BulkIndexResponse, _quidditch_data_BulkIndexRequest__Output, _quidditch_data_BulkIndexResponse__Output>
  CallRepository: MethodDefinition<_quidditch_data_CallRepositoryRequest, _quidditch_data_CallRepositoryResponse, _quidditch_data_CallRepositoryRequest__Output, _quidditch_data_CallRepositoryResponse__Output>
  CompareCopy: MethodDefinition<_quidditch_data_CompareCopyRequest, _quidditch_data_CompareCopyResponse, _quidditch_data_CompareCopyRequest__Output, _quidditch_data_CompareCopyResponse__Output>
  Count: MethodDefinition<_quidditch_data_CountRequest, _quidditch_data_CountResponse, _quidditch_data_CountRequest__Output, _quidditch_data_CountResponse__Output>
  CreateShard: MethodDefinition<_quidditch_data_CreateShardRequest, _quidditch_data_CreateShardResponse, _quidditch_data_CreateShardRequest__Output, _quidditch_data_CreateShardResponse__Output>
  DeleteDocument: MethodDefinition<_quidditch_data_DeleteDocumentRequest, _quidditch_data_DeleteDocumentResponse, _quidditch_data_DeleteDocumentRequest__Output, _quidditch_data_DeleteDocumentResponse__Output>
  DeleteShard: MethodDefinition<_quidditch_data_DeleteShardRequest, _quidditch_data_DeleteShardResponse, _quidditch_data_DeleteShardRequest__Output, _quidditch_data_DeleteShardResponse__Output>
  DescribeIndex: MethodDefinition<_quidditch_data_DescribeIndexRequest, _quidditch_data_DescribeIndexResponse, _quidditch_data_DescribeIndexRequest__Output, _quidditch_data_DescribeIndexResponse__Output>
  FlushShard: MethodDefinition<_quidditch_data_FlushShardRequest, _quidditch_data_FlushShardResponse, _quidditch_data_FlushShardRequest__Output, _quidditch_data_FlushShardResponse__Output>
  GetDocument: MethodDefinition<_quidditch_data_GetDocumentRequest, _quidditch_data_GetDocumentResponse, _quidditch_data_GetDocumentRequest__Output, _quidditch_data_GetDocumentResponse__Output>
  GetNodeStats: MethodDefinition<_quidditch_data_GetNodeStatsRequest, _quidditch_data_DataNodeStats, _quidditch_data_GetNodeStatsRequest__Output, _quidditch_data_DataNodeStats__Output>
  GetShardInfo: MethodDefinition<_quidditch_data_GetShardInfoRequest, _quidditch_data_ShardInfo, _quidditch_data_GetShardInfoRequest__Output, _quidditch_data_ShardInfo__Output>
  GetShardStats: MethodDefinition<_quidditch_data_GetShardStatsRequest, _quidditch_data_ShardStats, _quidditch_data_GetShardStatsRequest__Output, _quidditch_data_ShardStats__Output>
  IndexDocument: MethodDefinition<_quidditch_data_IndexDocumentRequest, _quidditch_data_IndexDocumentResponse, _quidditch_data_IndexDocumentRequest__Output, _quidditch_data_IndexDocumentResponse__Output>
  RefreshShard: MethodDefinition<_quidditch_data_RefreshShardRequest, _quidditch_data_RefreshShardResponse, _quidditch_data_RefreshShardRequest__Output, _quidditch_data_RefreshShardResponse__Output>
  Search: MethodDefinition<_quidditch_data_SearchRequest, _quidditch_data_SearchResponse, _quidditch_data_SearchRequest__Output, _quidditch_data_SearchResponse__Output>
  StoreIndex: MethodDefinition<_quidditch_data_StoreIndexRequest, _quidditch_data_StoreIndexResponse, _quidditch_data_StoreIndexRequest__Output, _quidditch_data_StoreIndexResponse__Output>
  SyncSnapshots: MethodDefinition<_quidditch_data_SyncSnapshotsRequest, _quidditch_data_SyncSnapshotsResponse, _quidditch_data_SyncSnapshotsRequest__Output, _quidditch_data_SyncSnapshotsResponse__Output>
  UpdateShard: MethodDefinition<_quidditch_data_UpdateShardRequest, _quidditch_data_UpdateShardResponse, _quidditch_data_UpdateShardRequest__Output, _quidditch_data_UpdateShardResponse__Output>
}
