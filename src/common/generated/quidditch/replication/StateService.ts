// Original file: proto/replication.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AwaitVersionRequest as _quidditch_replication_AwaitVersionRequest, AwaitVersionRequest__Output as _quidditch_replication_AwaitVersionRequest__Output } from '../../quidditch/replication/AwaitVersionRequest.js';
import type { AwaitVersionResponse as _quidditch_replication_AwaitVersionResponse, AwaitVersionResponse__Output as _quidditch_replication_AwaitVersionResponse__Output } from '../../quidditch/replication/AwaitVersionResponse.js';

export interface StateServiceClient extends grpc.Client {
  AwaitVersion(argument: _quidditch_replication_AwaitVersionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AwaitVersionResponse__Output>): grpc.ClientUnaryCall;
  AwaitVersion(argument: _quidditch_replication_AwaitVersionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_AwaitVersionResponse__Output>): grpc.ClientUnaryCall;
  AwaitVersion(argument: _quidditch_replication_AwaitVersionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AwaitVersionResponse__Output>): grpc.ClientUnaryCall;
  AwaitVersion(argument: _quidditch_replication_AwaitVersionRequest, callback: grpc.requestCallback<_quidditch_replication_AwaitVersionResponse__Output>): grpc.ClientUnaryCall;
  awaitVersion(argument: _quidditch_replication_AwaitVersionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AwaitVersionResponse__Output>): grpc.ClientUnaryCall;
  awaitVersion(argument: _quidditch_replication_AwaitVersionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_AwaitVersionResponse__Output>): grpc.ClientUnaryCall;
  awaitVersion(argument: _quidditch_replication_AwaitVersionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AwaitVersionResponse__Output>): grpc.ClientUnaryCall;
  awaitVersion(argument: _quidditch_replication_AwaitVersionRequest, callback: grpc.requestCallback<_quidditch_replication_AwaitVersionResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface StateServiceHandlers extends grpc.UntypedServiceImplementation {
  AwaitVersion: grpc.handleUnaryCall<_quidditch_replication_AwaitVersionRequest__Output, _quidditch_replication_AwaitVersionResponse>;
  
}

export interface StateServiceDefinition extends grpc.ServiceDefinition {
  AwaitVersion: MethodDefinition<_quidditch_replication_AwaitVersionRequest, _quidditch_replication_AwaitVersionResponse, _quidditch_replication_AwaitVersionRequest__Output, _quidditch_replication_AwaitVersionResponse__Output>
}
