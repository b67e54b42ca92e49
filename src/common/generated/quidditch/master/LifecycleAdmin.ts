// Original file: proto/lifecycle.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { CreateDataStreamRequest as _quidditch_master_CreateDataStreamRequest, CreateDataStreamRequest__Output as _quidditch_master_CreateDataStreamRequest__Output } from '../../quidditch/master/CreateDataStreamRequest.js';
import type { CreateDataStreamResponse as _quidditch_master_CreateDataStreamResponse, CreateDataStreamResponse__Output as _quidditch_master_CreateDataStreamResponse__Output } from '../../quidditch/master/CreateDataStreamResponse.js';
import type { DeleteDataStreamsRequest as _quidditch_master_DeleteDataStreamsRequest, DeleteDataStreamsRequest__Output as _quidditch_master_DeleteDataStreamsRequest__Output } from '../../quidditch/master/DeleteDataStreamsRequest.js';
import type { DeleteDataStreamsResponse as _quidditch_master_DeleteDataStreamsResponse, DeleteDataStreamsResponse__Output as _quidditch_master_DeleteDataStreamsResponse__Output } from '../../quidditch/master/DeleteDataStreamsResponse.js';
import type { DeleteLifecyclePolicyRequest as _quidditch_master_DeleteLifecyclePolicyRequest, DeleteLifecyclePolicyRequest__Output as _quidditch_master_DeleteLifecyclePolicyRequest__Output } from '../../quidditch/master/DeleteLifecyclePolicyRequest.js';
import type { ExplainLifecycleRequest as _quidditch_master_ExplainLifecycleRequest, ExplainLifecycleRequest__Output as _quidditch_master_ExplainLifecycleRequest__Output } from '../../quidditch/master/ExplainLifecycleRequest.js';
import type { ExplainLifecycleResponse as _quidditch_master_ExplainLifecycleResponse, ExplainLifecycleResponse__Output as _quidditch_master_ExplainLifecycleResponse__Output } from '../../quidditch/master/ExplainLifecycleResponse.js';
import type { LifecyclePolicyInfo as _quidditch_master_LifecyclePolicyInfo, LifecyclePolicyInfo__Output as _quidditch_master_LifecyclePolicyInfo__Output } from '../../quidditch/master/LifecyclePolicyInfo.js';
import type { ListDataStreamsRequest as _quidditch_master_ListDataStreamsRequest, ListDataStreamsRequest__Output as _quidditch_master_ListDataStreamsRequest__Output } from '../../quidditch/master/ListDataStreamsRequest.js';
import type { ListDataStreamsResponse as _quidditch_master_ListDataStreamsResponse, ListDataStreamsResponse__Output as _quidditch_master_ListDataStreamsResponse__Output } from '../../quidditch/master/ListDataStreamsResponse.js';
import type { ListLifecyclePoliciesRequest as _quidditch_master_ListLifecyclePoliciesRequest, ListLifecyclePoliciesRequest__Output as _quidditch_master_ListLifecyclePoliciesRequest__Output } from '../../quidditch/master/ListLifecyclePoliciesRequest.js';
import type { ListLifecyclePoliciesResponse as _quidditch_master_ListLifecyclePoliciesResponse, ListLifecyclePoliciesResponse__Output as _quidditch_master_ListLifecyclePoliciesResponse__Output } from '../../quidditch/master/ListLifecyclePoliciesResponse.js';
import type { PutLifecyclePolicyRequest as _quidditch_master_PutLifecyclePolicyRequest, PutLifecyclePolicyRequest__Output as _quidditch_master_PutLifecyclePolicyRequest__Output } from '../../quidditch/master/PutLifecyclePolicyRequest.js';
import type { PutLifecyclePolicyResponse as _quidditch_master_PutLifecyclePolicyResponse, PutLifecyclePolicyResponse__Output as _quidditch_master_PutLifecyclePolicyResponse__Output } from '../../quidditch/master/PutLifecyclePolicyResponse.js';
import type { RollOverDataStreamRequest as _quidditch_master_RollOverDataStreamRequest, RollOverDataStreamRequest__Output as _quidditch_master_RollOverDataStreamRequest__Output } from '../../quidditch/master/RollOverDataStreamRequest.js';
import type { RollOverDataStreamResponse as _quidditch_master_RollOverDataStreamResponse, RollOverDataStreamResponse__Output as _quidditch_master_RollOverDataStreamResponse__Output } from '../../quidditch/master/RollOverDataStreamResponse.js';
import type { UpdateIndexLifecycleRequest as _quidditch_master_UpdateIndexLifecycleRequest, UpdateIndexLifecycleRequest__Output as _quidditch_master_UpdateIndexLifecycleRequest__Output } from '../../quidditch/master/UpdateIndexLifecycleRequest.js';
import type { UpdateIndexLifecycleResponse as _quidditch_master_UpdateIndexLifecycleResponse, UpdateIndexLifecycleResponse__Output as _quidditch_master_UpdateIndexLifecycleResponse__Output } from '../../quidditch/master/UpdateIndexLifecycleResponse.js';

export interface LifecycleAdminClient extends grpc.Client {
  CreateDataStream(argument: _quidditch_master_CreateDataStreamRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateDataStreamResponse__Output>): grpc.ClientUnaryCall;
  CreateDataStream(argument: _quidditch_master_CreateDataStreamRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CreateDataStreamResponse__Output>): grpc.ClientUnaryCall;
  CreateDataStream(argument: _quidditch_master_CreateDataStreamRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateDataStreamResponse__Output>): grpc.ClientUnaryCall;
  CreateDataStream(argument: _quidditch_master_CreateDataStreamRequest, callback: grpc.requestCallback<_quidditch_master_CreateDataStreamResponse__Output>): grpc.ClientUnaryCall;
  createDataStream(argument: _quidditch_master_CreateDataStreamRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateDataStreamResponse__Output>): grpc.ClientUnaryCall;
  createDataStream(argument: _quidditch_master_CreateDataStreamRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_CreateDataStreamResponse__Output>): grpc.ClientUnaryCall;
  createDataStream(argument: _quidditch_master_CreateDataStreamRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_CreateDataStreamResponse__Output>): grpc.ClientUnaryCall;
  createDataStream(argument: _quidditch_master_CreateDataStreamRequest, callback: grpc.requestCallback<_quidditch_master_CreateDataStreamResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteDataStreams(argument: _quidditch_master_DeleteDataStreamsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  DeleteDataStreams(argument: _quidditch_master_DeleteDataStreamsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_DeleteDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  DeleteDataStreams(argument: _quidditch_master_DeleteDataStreamsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  DeleteDataStreams(argument: _quidditch_master_DeleteDataStreamsRequest, callback: grpc.requestCallback<_quidditch_master_DeleteDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  deleteDataStreams(argument: _quidditch_master_DeleteDataStreamsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  deleteDataStreams(argument: _quidditch_master_DeleteDataStreamsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_DeleteDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  deleteDataStreams(argument: _quidditch_master_DeleteDataStreamsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_DeleteDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  deleteDataStreams(argument: _quidditch_master_DeleteDataStreamsRequest, callback: grpc.requestCallback<_quidditch_master_DeleteDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteLifecyclePolicy(argument: _quidditch_master_DeleteLifecyclePolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_LifecyclePolicyInfo__Output>): grpc.ClientUnaryCall;
  DeleteLifecyclePolicy(argument: _quidditch_master_DeleteLifecyclePolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_LifecyclePolicyInfo__Output>): grpc.ClientUnaryCall;
  DeleteLifecyclePolicy(argument: _quidditch_master_DeleteLifecyclePolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_LifecyclePolicyInfo__Output>): grpc.ClientUnaryCall;
  DeleteLifecyclePolicy(argument: _quidditch_master_DeleteLifecyclePolicyRequest, callback: grpc.requestCallback<_quidditch_master_LifecyclePolicyInfo__Output>): grpc.ClientUnaryCall;
  deleteLifecyclePolicy(argument: _quidditch_master_DeleteLifecyclePolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_LifecyclePolicyInfo__Output>): grpc.ClientUnaryCall;
  deleteLifecyclePolicy(argument: _quidditch_master_DeleteLifecyclePolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_LifecyclePolicyInfo__Output>): grpc.ClientUnaryCall;
  deleteLifecyclePolicy(argument: _quidditch_master_DeleteLifecyclePolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_LifecyclePolicyInfo__Output>): grpc.ClientUnaryCall;
  deleteLifecyclePolicy(argument: _quidditch_master_DeleteLifecyclePolicyRequest, callback: grpc.requestCallback<_quidditch_master_LifecyclePolicyInfo__Output>): grpc.ClientUnaryCall;
  
  ExplainLifecycle(argument: _quidditch_master_ExplainLifecycleRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ExplainLifecycleResponse__Output>): grpc.ClientUnaryCall;
  ExplainLifecycle(argument: _quidditch_master_ExplainLifecycleRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ExplainLifecycleResponse__Output>): grpc.ClientUnaryCall;
  ExplainLifecycle(argument: _quidditch_master_ExplainLifecycleRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ExplainLifecycleResponse__Output>): grpc.ClientUnaryCall;
  ExplainLifecycle(argument: _quidditch_master_ExplainLifecycleRequest, callback: grpc.requestCallback<_quidditch_master_ExplainLifecycleResponse__Output>): grpc.ClientUnaryCall;
  explainLifecycle(argument: _quidditch_master_ExplainLifecycleRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ExplainLifecycleResponse__Output>): grpc.ClientUnaryCall;
  explainLifecycle(argument: _quidditch_master_ExplainLifecycleRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ExplainLifecycleResponse__Output>): grpc.ClientUnaryCall;
  explainLifecycle(argument: _quidditch_master_ExplainLifecycleRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ExplainLifecycleResponse__Output>): grpc.ClientUnaryCall;
  explainLifecycle(argument: _quidditch_master_ExplainLifecycleRequest, callback: grpc.requestCallback<_quidditch_master_ExplainLifecycleResponse__Output>): grpc.ClientUnaryCall;
  
  ListDataStreams(argument: _quidditch_master_ListDataStreamsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  ListDataStreams(argument: _quidditch_master_ListDataStreamsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  ListDataStreams(argument: _quidditch_master_ListDataStreamsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  ListDataStreams(argument: _quidditch_master_ListDataStreamsRequest, callback: grpc.requestCallback<_quidditch_master_ListDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  listDataStreams(argument: _quidditch_master_ListDataStreamsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  listDataStreams(argument: _quidditch_master_ListDataStreamsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  listDataStreams(argument: _quidditch_master_ListDataStreamsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  listDataStreams(argument: _quidditch_master_ListDataStreamsRequest, callback: grpc.requestCallback<_quidditch_master_ListDataStreamsResponse__Output>): grpc.ClientUnaryCall;
  
  ListLifecyclePolicies(argument: _quidditch_master_ListLifecyclePoliciesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListLifecyclePoliciesResponse__Output>): grpc.ClientUnaryCall;
  ListLifecyclePolicies(argument: _quidditch_master_ListLifecyclePoliciesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListLifecyclePoliciesResponse__Output>): grpc.ClientUnaryCall;
  ListLifecyclePolicies(argument: _quidditch_master_ListLifecyclePoliciesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListLifecyclePoliciesResponse__Output>): grpc.ClientUnaryCall;
  ListLifecyclePolicies(argument: _quidditch_master_ListLifecyclePoliciesRequest, callback: grpc.requestCallback<_quidditch_master_ListLifecyclePoliciesResponse__Output>): grpc.ClientUnaryCall;
  listLifecyclePolicies(argument: _quidditch_master_ListLifecyclePoliciesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListLifecyclePoliciesResponse__Output>): grpc.ClientUnaryCall;
  listLifecyclePolicies(argument: _quidditch_master_ListLifecyclePoliciesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_ListLifecyclePoliciesResponse__Output>): grpc.ClientUnaryCall;
  listLifecyclePolicies(argument: _quidditch_master_ListLifecyclePoliciesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_ListLifecyclePoliciesResponse__Output>): grpc.ClientUnaryCall;
  listLifecyclePolicies(argument: _quidditch_master_ListLifecyclePoliciesRequest, callback: grpc.requestCallback<_quidditch_master_ListLifecyclePoliciesResponse__Output>): grpc.ClientUnaryCall;
  
  PutLifecyclePolicy(argument: _quidditch_master_PutLifecyclePolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PutLifecyclePolicyResponse__Output>): grpc.ClientUnaryCall;
  PutLifecyclePolicy(argument: _quidditch_master_PutLifecyclePolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_PutLifecyclePolicyResponse__Output>): grpc.ClientUnaryCall;
  PutLifecyclePolicy(argument: _quidditch_master_PutLifecyclePolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PutLifecyclePolicyResponse__Output>): grpc.ClientUnaryCall;
  PutLifecyclePolicy(argument: _quidditch_master_PutLifecyclePolicyRequest, callback: grpc.requestCallback<_quidditch_master_PutLifecyclePolicyResponse__Output>): grpc.ClientUnaryCall;
  putLifecyclePolicy(argument: _quidditch_master_PutLifecyclePolicyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PutLifecyclePolicyResponse__Output>): grpc.ClientUnaryCall;
  putLifecyclePolicy(argument: _quidditch_master_PutLifecyclePolicyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_PutLifecyclePolicyResponse__Output>): grpc.ClientUnaryCall;
  putLifecyclePolicy(argument: _quidditch_master_PutLifecyclePolicyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_PutLifecyclePolicyResponse__Output>): grpc.ClientUnaryCall;
  putLifecyclePolicy(argument: _quidditch_master_PutLifecyclePolicyRequest, callback: grpc.requestCallback<_quidditch_master_PutLifecyclePolicyResponse__Output>): grpc.ClientUnaryCall;
  
  RollOverDataStream(argument: _quidditch_master_RollOverDataStreamRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RollOverDataStreamResponse__Output>): grpc.ClientUnaryCall;
  RollOverDataStream(argument: _quidditch_master_RollOverDataStreamRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RollOverDataStreamResponse__Output>): grpc.ClientUnaryCall;
  RollOverDataStream(argument: _quidditch_master_RollOverDataStreamRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RollOverDataStreamResponse__Output>): grpc.ClientUnaryCall;
  RollOverDataStream(argument: _quidditch_master_RollOverDataStreamRequest, callback: grpc.requestCallback<_quidditch_master_RollOverDataStreamResponse__Output>): grpc.ClientUnaryCall;
  rollOverDataStream(argument: _quidditch_master_RollOverDataStreamRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RollOverDataStreamResponse__Output>): grpc.ClientUnaryCall;
  rollOverDataStream(argument: _quidditch_master_RollOverDataStreamRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_RollOverDataStreamResponse__Output>): grpc.ClientUnaryCall;
  rollOverDataStream(argument: _quidditch_master_RollOverDataStreamRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_RollOverDataStreamResponse__Output>): grpc.ClientUnaryCall;
  rollOverDataStream(argument: _quidditch_master_RollOverDataStreamRequest, callback: grpc.requestCallback<_quidditch_master_RollOverDataStreamResponse__Output>): grpc.ClientUnaryCall;
  
  UpdateIndexLifecycle(argument: _quidditch_master_UpdateIndexLifecycleRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateIndexLifecycleResponse__Output>): grpc.ClientUnaryCall;
  UpdateIndexLifecycle(argument: _quidditch_master_UpdateIndexLifecycleRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateIndexLifecycleResponse__Output>): grpc.ClientUnaryCall;
  UpdateIndexLifecycle(argument: _quidditch_master_UpdateIndexLifecycleRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateIndexLifecycleResponse__Output>): grpc.ClientUnaryCall;
  UpdateIndexLifecycle(argument: _quidditch_master_UpdateIndexLifecycleRequest, callback: grpc.requestCallback<_quidditch_master_UpdateIndexLifecycleResponse__Output>): grpc.ClientUnaryCall;
  updateIndexLifecycle(argument: _quidditch_master_UpdateIndexLifecycleRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateIndexLifecycleResponse__Output>): grpc.ClientUnaryCall;
  updateIndexLifecycle(argument: _quidditch_master_UpdateIndexLifecycleRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_master_UpdateIndexLifecycleResponse__Output>): grpc.ClientUnaryCall;
  updateIndexLifecycle(argument: _quidditch_master_UpdateIndexLifecycleRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_master_UpdateIndexLifecycleResponse__Output>): grpc.ClientUnaryCall;
  updateIndexLifecycle(argument: _quidditch_master_UpdateIndexLifecycleRequest, callback: grpc.requestCallback<_quidditch_master_UpdateIndexLifecycleResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface LifecycleAdminHandlers extends grpc.UntypedServiceImplementation {
  CreateDataStream: grpc.handleUnaryCall<_quidditch_master_CreateDataStreamRequest__Output, _quidditch_master_CreateDataStreamResponse>;
  
  DeleteDataStreams: grpc.handleUnaryCall<_quidditch_master_DeleteDataStreamsRequest__Output, _quidditch_master_DeleteDataStreamsResponse>;
  
  DeleteLifecyclePolicy: grpc.handleUnaryCall<_quidditch_master_DeleteLifecyclePolicyRequest__Output, _quidditch_master_LifecyclePolicyInfo>;
  
  ExplainLifecycle: grpc.handleUnaryCall<_quidditch_master_ExplainLifecycleRequest__Output, _quidditch_master_ExplainLifecycleResponse>;
  
  ListDataStreams: grpc.handleUnaryCall<_quidditch_master_ListDataStreamsRequest__Output, _quidditch_master_ListDataStreamsResponse>;
  
  ListLifecyclePolicies: grpc.handleUnaryCall<_quidditch_master_ListLifecyclePoliciesRequest__Output, _quidditch_master_ListLifecyclePoliciesResponse>;
  
  PutLifecyclePolicy: grpc.handleUnaryCall<_quidditch_master_PutLifecyclePolicyRequest__Output, _quidditch_master_PutLifecyclePolicyResponse>;
  
  RollOverDataStream: grpc.handleUnaryCall<_quidditch_master_RollOverDataStreamRequest__Output, _quidditch_master_RollOverDataStreamResponse>;
  
  UpdateIndexLifecycle: grpc.handleUnaryCall<_quidditch_master_UpdateIndexLifecycleRequest__Output, _quidditch_master_UpdateIndexLifecycleResponse>;
  
}

export interface LifecycleAdminDefinition extends grpc.ServiceDefinition {
  CreateDataStream: MethodDefinition<_quidditch_master_CreateDataStreamRequest, _quidditch_master_CreateDataStreamResponse, _quidditch_master_CreateDataStreamRequest__Output, _quidditch_master_CreateDataStreamResponse__Output>
  DeleteDataStreams: MethodDefinition<_quidditch_master_DeleteDataStreamsRequest, _quidditch_master_DeleteDataStreamsResponse, _quidditch_master_DeleteDataStreamsRequest__Output, _quidditch_master_DeleteDataStreamsResponse__Output>
  DeleteLifecyclePolicy: MethodDefinition<_quidditch_master_DeleteLifecyclePolicyRequest, _quidditch_master_LifecyclePolicyInfo, _quidditch_master_DeleteLifecyclePolicyRequest__Output, _quidditch_master_LifecyclePolicyInfo__Output>
  ExplainLifecycle: MethodDefinition<_quidditch_master_ExplainLifecycleRequest, _quidditch_master_ExplainLifecycleResponse, _quidditch_master_ExplainLifecycleRequest__Output, _quidditch_master_ExplainLifecycleResponse__Output>
  ListDataStreams: MethodDefinition<_quidditch_master_ListDataStreamsRequest, _quidditch_master_ListDataStreamsResponse, _quidditch_master_ListDataStreamsRequest__Output, _quidditch_master_ListDataStreamsResponse__Output>
  ListLifecyclePolicies: MethodDefinition<_quidditch_master_ListLifecyclePoliciesRequest, _quidditch_master_ListLifecyclePoliciesResponse, _quidditch_master_ListLifecyclePoliciesRequest__Output, _quidditch_master_ListLifecyclePoliciesResponse__Output>
  PutLifecyclePolicy: MethodDefinition<_quidditch_master_PutLifecyclePolicyRequest, _quidditch_master_PutLifecyclePolicyResponse, _quidditch_master_PutLifecyclePolicyRequest__Output, _quidditch_master_PutLifecyclePolicyResponse__Output>
  RollOverDataStream: MethodDefinition<_quidditch_master_RollOverDataStreamRequest, _quidditch_master_RollOverDataStreamResponse, _quidditch_master_RollOverDataStreamRequest__Output, _quidditch_master_RollOverDataStreamResponse__Output>
  UpdateIndexLifecycle: MethodDefinition<_quidditch_master_UpdateIndexLifecycleRequest, _quidditch_master_UpdateIndexLifecycleResponse, _quidditch_master_UpdateIndexLifecycleRequest__Output, _quidditch_master_UpdateIndexLifecycleResponse__Output>
}
