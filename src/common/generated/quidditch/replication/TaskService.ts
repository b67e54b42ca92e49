// Original file: proto/replication.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { ExpungeCopyRequest as _quidditch_replication_ExpungeCopyRequest, ExpungeCopyRequest__Output as _quidditch_replication_ExpungeCopyRequest__Output } from '../../quidditch/replication/ExpungeCopyRequest.js';
import type { ExpungeCopyResponse as _quidditch_replication_ExpungeCopyResponse, ExpungeCopyResponse__Output as _quidditch_replication_ExpungeCopyResponse__Output } from '../../quidditch/replication/ExpungeCopyResponse.js';
import type { SelectTasksRequest as _quidditch_replication_SelectTasksRequest, SelectTasksRequest__Output as _quidditch_replication_SelectTasksRequest__Output } from '../../quidditch/replication/SelectTasksRequest.js';
import type { SelectTasksResponse as _quidditch_replication_SelectTasksResponse, SelectTasksResponse__Output as _quidditch_replication_SelectTasksResponse__Output } from '../../quidditch/replication/SelectTasksResponse.js';

export interface TaskServiceClient extends grpc.Client {
  ExpungeCopy(argument: _quidditch_replication_ExpungeCopyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_ExpungeCopyResponse__Output>): grpc.ClientUnaryCall;
  ExpungeCopy(argument: _quidditch_replication_ExpungeCopyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_ExpungeCopyResponse__Output>): grpc.ClientUnaryCall;
  ExpungeCopy(argument: _quidditch_replication_ExpungeCopyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_ExpungeCopyResponse__Output>): grpc.ClientUnaryCall;
  ExpungeCopy(argument: _quidditch_replication_ExpungeCopyRequest, callback: grpc.requestCallback<_quidditch_replication_ExpungeCopyResponse__Output>): grpc.ClientUnaryCall;
  expungeCopy(argument: _quidditch_replication_ExpungeCopyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_ExpungeCopyResponse__Output>): grpc.ClientUnaryCall;
  expungeCopy(argument: _quidditch_replication_ExpungeCopyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_ExpungeCopyResponse__Output>): grpc.ClientUnaryCall;
  expungeCopy(argument: _quidditch_replication_ExpungeCopyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_ExpungeCopyResponse__Output>): grpc.ClientUnaryCall;
  expungeCopy(argument: _quidditch_replication_ExpungeCopyRequest, callback: grpc.requestCallback<_quidditch_replication_ExpungeCopyResponse__Output>): grpc.ClientUnaryCall;
  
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
  ExpungeCopy: grpc.handleUnaryCall<_quidditch_replication_ExpungeCopyRequest__Output, _quidditch_replication_ExpungeCopyResponse>;
  
  SelectTasks: grpc.handleUnaryCall<_quidditch_replication_SelectTasksRequest__Output, _quidditch_replication_SelectTasksResponse>;
  
}

export interface TaskServiceDefinition extends grpc.ServiceDefinition {
  ExpungeCopy: MethodDefinition<_quidditch_replication_ExpungeCopyRequest, _quidditch_replication_ExpungeCopyResponse, _quidditch_replication_ExpungeCopyRequest__Output, _quidditch_replication_ExpungeCopyResponse__Output>
  SelectTasks: MethodDefinition<_quidditch_replication_SelectTasksRequest, _quidditch_replication_SelectTasksResponse, _quidditch_replication_SelectTasksRequest__Output, _quidditch_replication_SelectTasksResponse__Output>
}
