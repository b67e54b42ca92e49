import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { BackingIndexInfo as _quidditch_master_BackingIndexInfo, BackingIndexInfo__Output as _quidditch_master_BackingIndexInfo__Output } from './quidditch/master/BackingIndexInfo.js';
import type { CreateDataStreamRequest as _quidditch_master_CreateDataStreamRequest, CreateDataStreamRequest__Output as _quidditch_master_CreateDataStreamRequest__Output } from './quidditch/master/CreateDataStreamRequest.js';
import type { CreateDataStreamResponse as _quidditch_master_CreateDataStreamResponse, CreateDataStreamResponse__Output as _quidditch_master_CreateDataStreamResponse__Output } from './quidditch/master/CreateDataStreamResponse.js';
import type { DataStreamInfo as _quidditch_master_DataStreamInfo, DataStreamInfo__Output as _quidditch_master_DataStreamInfo__Output } from './quidditch/master/DataStreamInfo.js';
import type { DataStreamTemplate as _quidditch_master_DataStreamTemplate, DataStreamTemplate__Output as _quidditch_master_DataStreamTemplate__Output } from './quidditch/master/DataStreamTemplate.js';
import type { DeleteDataStreamsRequest as _quidditch_master_DeleteDataStreamsRequest, DeleteDataStreamsRequest__Output as _quidditch_master_DeleteDataStreamsRequest__Output } from './quidditch/master/DeleteDataStreamsRequest.js';
import type { DeleteDataStreamsResponse as _quidditch_master_DeleteDataStreamsResponse, DeleteDataStreamsResponse__Output as _quidditch_master_DeleteDataStreamsResponse__Output } from './quidditch/master/DeleteDataStreamsResponse.js';
import type { DeleteLifecyclePolicyRequest as _quidditch_master_DeleteLifecyclePolicyRequest, DeleteLifecyclePolicyRequest__Output as _quidditch_master_DeleteLifecyclePolicyRequest__Output } from './quidditch/master/DeleteLifecyclePolicyRequest.js';
import type { ExplainLifecycleRequest as _quidditch_master_ExplainLifecycleRequest, ExplainLifecycleRequest__Output as _quidditch_master_ExplainLifecycleRequest__Output } from './quidditch/master/ExplainLifecycleRequest.js';
import type { ExplainLifecycleResponse as _quidditch_master_ExplainLifecycleResponse, ExplainLifecycleResponse__Output as _quidditch_master_ExplainLifecycleResponse__Output } from './quidditch/master/ExplainLifecycleResponse.js';
import type { IndexLifecycleInfo as _quidditch_master_IndexLifecycleInfo, IndexLifecycleInfo__Output as _quidditch_master_IndexLifecycleInfo__Output } from './quidditch/master/IndexLifecycleInfo.js';
import type { LifecycleAdminClient as _quidditch_master_LifecycleAdminClient, LifecycleAdminDefinition as _quidditch_master_LifecycleAdminDefinition } from './quidditch/master/LifecycleAdmin.js';
import type { LifecycleFailure as _quidditch_master_LifecycleFailure, LifecycleFailure__Output as _quidditch_master_LifecycleFailure__Output } from './quidditch/master/LifecycleFailure.js';
import type { LifecyclePolicyInfo as _quidditch_master_LifecyclePolicyInfo, LifecyclePolicyInfo__Output as _quidditch_master_LifecyclePolicyInfo__Output } from './quidditch/master/LifecyclePolicyInfo.js';
import type { LifecycleStepInfo as _quidditch_master_LifecycleStepInfo, LifecycleStepInfo__Output as _quidditch_master_LifecycleStepInfo__Output } from './quidditch/master/LifecycleStepInfo.js';
import type { LifecycleTransitionInfo as _quidditch_master_LifecycleTransitionInfo, LifecycleTransitionInfo__Output as _quidditch_master_LifecycleTransitionInfo__Output } from './quidditch/master/LifecycleTransitionInfo.js';
import type { ListDataStreamsRequest as _quidditch_master_ListDataStreamsRequest, ListDataStreamsRequest__Output as _quidditch_master_ListDataStreamsRequest__Output } from './quidditch/master/ListDataStreamsRequest.js';
import type { ListDataStreamsResponse as _quidditch_master_ListDataStreamsResponse, ListDataStreamsResponse__Output as _quidditch_master_ListDataStreamsResponse__Output } from './quidditch/master/ListDataStreamsResponse.js';
import type { ListLifecyclePoliciesRequest as _quidditch_master_ListLifecyclePoliciesRequest, ListLifecyclePoliciesRequest__Output as _quidditch_master_ListLifecyclePoliciesRequest__Output } from './quidditch/master/ListLifecyclePoliciesRequest.js';
import type { ListLifecyclePoliciesResponse as _quidditch_master_ListLifecyclePoliciesResponse, ListLifecyclePoliciesResponse__Output as _quidditch_master_ListLifecyclePoliciesResponse__Output } from './quidditch/master/ListLifecyclePoliciesResponse.js';
import type { PutLifecyclePolicyRequest as _quidditch_master_PutLifecyclePolicyRequest, PutLifecyclePolicyRequest__Output as _quidditch_master_PutLifecyclePolicyRequest__Output } from './quidditch/master/PutLifecyclePolicyRequest.js';
import type { PutLifecyclePolicyResponse as _quidditch_master_PutLifecyclePolicyResponse, PutLifecyclePolicyResponse__Output as _quidditch_master_PutLifecyclePolicyResponse__Output } from './quidditch/master/PutLifecyclePolicyResponse.js';
import type { RollOverDataStreamRequest as _quidditch_master_RollOverDataStreamRequest, RollOverDataStreamRequest__Output as _quidditch_master_RollOverDataStreamRequest__Output } from './quidditch/master/RollOverDataStreamRequest.js';
import type { RollOverDataStreamResponse as _quidditch_master_RollOverDataStreamResponse, RollOverDataStreamResponse__Output as _quidditch_master_RollOverDataStreamResponse__Output } from './quidditch/master/RollOverDataStreamResponse.js';
import type { UpdateIndexLifecycleRequest as _quidditch_master_UpdateIndexLifecycleRequest, UpdateIndexLifecycleRequest__Output as _quidditch_master_UpdateIndexLifecycleRequest__Output } from './quidditch/master/UpdateIndexLifecycleRequest.js';
import type { UpdateIndexLifecycleResponse as _quidditch_master_UpdateIndexLifecycleResponse, UpdateIndexLifecycleResponse__Output as _quidditch_master_UpdateIndexLifecycleResponse__Output } from './quidditch/master/UpdateIndexLifecycleResponse.js';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  quidditch: {
    master: {
      BackingIndexInfo: MessageTypeDefinition<_quidditch_master_BackingIndexInfo, _quidditch_master_BackingIndexInfo__Output>
      CreateDataStreamRequest: MessageTypeDefinition<_quidditch_master_CreateDataStreamRequest, _quidditch_master_CreateDataStreamRequest__Output>
      CreateDataStreamResponse: MessageTypeDefinition<_quidditch_master_CreateDataStreamResponse, _quidditch_master_CreateDataStreamResponse__Output>
      DataStreamInfo: MessageTypeDefinition<_quidditch_master_DataStreamInfo, _quidditch_master_DataStreamInfo__Output>
      DataStreamTemplate: MessageTypeDefinition<_quidditch_master_DataStreamTemplate, _quidditch_master_DataStreamTemplate__Output>
      DeleteDataStreamsRequest: MessageTypeDefinition<_quidditch_master_DeleteDataStreamsRequest, _quidditch_master_DeleteDataStreamsRequest__Output>
      DeleteDataStreamsResponse: MessageTypeDefinition<_quidditch_master_DeleteDataStreamsResponse, _quidditch_master_DeleteDataStreamsResponse__Output>
      DeleteLifecyclePolicyRequest: MessageTypeDefinition<_quidditch_master_DeleteLifecyclePolicyRequest, _quidditch_master_DeleteLifecyclePolicyRequest__Output>
      ExplainLifecycleRequest: MessageTypeDefinition<_quidditch_master_ExplainLifecycleRequest, _quidditch_master_ExplainLifecycleRequest__Output>
      ExplainLifecycleResponse: MessageTypeDefinition<_quidditch_master_ExplainLifecycleResponse, _quidditch_master_ExplainLifecycleResponse__Output>
      IndexLifecycleInfo: MessageTypeDefinition<_quidditch_master_IndexLifecycleInfo, _quidditch_master_IndexLifecycleInfo__Output>
      LifecycleAdmin: SubtypeConstructor<typeof grpc.Client, _quidditch_master_LifecycleAdminClient> & { service: _quidditch_master_LifecycleAdminDefinition }
      LifecycleFailure: MessageTypeDefinition<_quidditch_master_LifecycleFailure, _quidditch_master_LifecycleFailure__Output>
      LifecyclePolicyInfo: MessageTypeDefinition<_quidditch_master_LifecyclePolicyInfo, _quidditch_master_LifecyclePolicyInfo__Output>
      LifecycleStepInfo: MessageTypeDefinition<_quidditch_master_LifecycleStepInfo, _quidditch_master_LifecycleStepInfo__Output>
      LifecycleTransitionInfo: MessageTypeDefinition<_quidditch_master_LifecycleTransitionInfo, _quidditch_master_LifecycleTransitionInfo__Output>
      ListDataStreamsRequest: MessageTypeDefinition<_quidditch_master_ListDataStreamsRequest, _quidditch_master_ListDataStreamsRequest__Output>
      ListDataStreamsResponse: MessageTypeDefinition<_quidditch_master_ListDataStreamsResponse, _quidditch_master_ListDataStreamsResponse__Output>
      ListLifecyclePoliciesRequest: MessageTypeDefinition<_quidditch_master_ListLifecyclePoliciesRequest, _quidditch_master_ListLifecyclePoliciesRequest__Output>
      ListLifecyclePoliciesResponse: MessageTypeDefinition<_quidditch_master_ListLifecyclePoliciesResponse, _quidditch_master_ListLifecyclePoliciesResponse__Output>
      PutLifecyclePolicyRequest: MessageTypeDefinition<_quidditch_master_PutLifecyclePolicyRequest, _quidditch_master_PutLifecyclePolicyRequest__Output>
      PutLifecyclePolicyResponse: MessageTypeDefinition<_quidditch_master_PutLifecyclePolicyResponse, _quidditch_master_PutLifecyclePolicyResponse__Output>
      RollOverDataStreamRequest: MessageTypeDefinition<_quidditch_master_RollOverDataStreamRequest, _quidditch_master_RollOverDataStreamRequest__Output>
      RollOverDataStreamResponse: MessageTypeDefinition<_quidditch_master_RollOverDataStreamResponse, _quidditch_master_RollOverDataStreamResponse__Output>
      UpdateIndexLifecycleRequest: MessageTypeDefinition<_quidditch_master_UpdateIndexLifecycleRequest, _quidditch_master_UpdateIndexLifecycleRequest__Output>
      UpdateIndexLifecycleResponse: MessageTypeDefinition<_quidditch_master_UpdateIndexLifecycleResponse, _quidditch_master_UpdateIndexLifecycleResponse__Output>
    }
  }
}

