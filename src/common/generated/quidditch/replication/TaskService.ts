// Original file: proto/replication.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { SelectTasksRequest as _quidditch_replication_SelectTasksRequest, SelectTasksRequest__Output as _quidditch_replication_SelectTasksRequest__Output } from '../../quidditch/replication/SelectTasksRequest.js';
import type { SelectTasksResponse as _quidditch_replication_SelectTasksResponse, SelectTasksResponse__Output as _quidditch_replication_SelectTasksResponse__Output } from '../../quidditch/replication/SelectTasksResponse.js';

export interface TaskServiceClient extends grpc.Client {
  SelectTasks(argument: _quidditch_replication_SelectTasksRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_SelectTasksResponse__Output>): grpc.ClientUnaryCall;
  SelectTasks(argument: _quidditch_replication_SelectTasksRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_SelectTasksResponse__Output>): grpc.ClientUnaryCall;
  SelectTasks(argument: _quidditch_replication_SelectTasksRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_SelectTasksResponse__Output>): grpc.ClientUnaryCall;
  SelectTasks(argument: _quidditch_replication_SelectTasksRequest, callback: grpc.requestCallback<_quidditch_replication_SelectTasksResponse__Output>): grpc.ClientUnaryCall;
  selectTasks(argument: _quidditch_replication_SelectTasksRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_SelectTasksResponse__Output>): grpc.ClientUnaryCall;
  selectTasks(argument: _quidditch_replication_SelectTasksRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_SelectTasksResponse__Output>): grpc.ClientUnaryCall;
  selectTasks(argument: _quidditch_replication_SelectTasksRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_SelectTasksResponse__Output>): grpc.ClientUnaryCall;
  selectTasks(argument: _quidditch_replication_SelectTasksRequest, callback: grpc.requestCallback<_quidditch_replication_SelectTasksResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface TaskServiceHandlers extends grpc.UntypedServiceImplementation {
  SelectTasks: grpc.handleUnaryCall<_quidditch_replication_SelectTasksRequest__Output, _quidditch_replication_SelectTasksResponse>;
  
}

export interface TaskServiceDefinition extends grpc.ServiceDefinition {
  SelectTasks: MethodDefinition<_quidditch_replication_SelectTasksRequest, _quidditch_replication_SelectTasksResponse, _quidditch_replication_SelectTasksRequest__Output, _quidditch_replication_SelectTasksResponse__Output>
}
