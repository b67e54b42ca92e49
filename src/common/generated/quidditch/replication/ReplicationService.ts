// Original file: proto/replication.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AppendRequest as _quidditch_replication_AppendRequest, AppendRequest__Output as _quidditch_replication_AppendRequest__Output } from '../../quidditch/replication/AppendRequest.js';
import type { AppendResponse as _quidditch_replication_AppendResponse, AppendResponse__Output as _quidditch_replication_AppendResponse__Output } from '../../quidditch/replication/AppendResponse.js';
import type { AskRequest as _quidditch_replication_AskRequest, AskRequest__Output as _quidditch_replication_AskRequest__Output } from '../../quidditch/replication/AskRequest.js';
import type { AskResponse as _quidditch_replication_AskResponse, AskResponse__Output as _quidditch_replication_AskResponse__Output } from '../../quidditch/replication/AskResponse.js';
import type { FetchRequest as _quidditch_replication_FetchRequest, FetchRequest__Output as _quidditch_replication_FetchRequest__Output } from '../../quidditch/replication/FetchRequest.js';
import type { FetchResponse as _quidditch_replication_FetchResponse, FetchResponse__Output as _quidditch_replication_FetchResponse__Output } from '../../quidditch/replication/FetchResponse.js';
import type { JoinRequest as _quidditch_replication_JoinRequest, JoinRequest__Output as _quidditch_replication_JoinRequest__Output } from '../../quidditch/replication/JoinRequest.js';
import type { JoinResponse as _quidditch_replication_JoinResponse, JoinResponse__Output as _quidditch_replication_JoinResponse__Output } from '../../quidditch/replication/JoinResponse.js';
import type { ReadRequest as _quidditch_replication_ReadRequest, ReadRequest__Output as _quidditch_replication_ReadRequest__Output } from '../../quidditch/replication/ReadRequest.js';
import type { ReadResponse as _quidditch_replication_ReadResponse, ReadResponse__Output as _quidditch_replication_ReadResponse__Output } from '../../quidditch/replication/ReadResponse.js';
import type { SearchRequest as _quidditch_replication_SearchRequest, SearchRequest__Output as _quidditch_replication_SearchRequest__Output } from '../../quidditch/replication/SearchRequest.js';
import type { SearchResponse as _quidditch_replication_SearchResponse, SearchResponse__Output as _quidditch_replication_SearchResponse__Output } from '../../quidditch/replication/SearchResponse.js';
import type { WriteRequest as _quidditch_replication_WriteRequest, WriteRequest__Output as _quidditch_replication_WriteRequest__Output } from '../../quidditch/replication/WriteRequest.js';
import type { WriteResponse as _quidditch_replication_WriteResponse, WriteResponse__Output as _quidditch_replication_WriteResponse__Output } from '../../quidditch/replication/WriteResponse.js';

export interface ReplicationServiceClient extends grpc.Client {
  Append(argument: _quidditch_replication_AppendRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AppendResponse__Output>): grpc.ClientUnaryCall;
  Append(argument: _quidditch_replication_AppendRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_AppendResponse__Output>): grpc.ClientUnaryCall;
  Append(argument: _quidditch_replication_AppendRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AppendResponse__Output>): grpc.ClientUnaryCall;
  Append(argument: _quidditch_replication_AppendRequest, callback: grpc.requestCallback<_quidditch_replication_AppendResponse__Output>): grpc.ClientUnaryCall;
  append(argument: _quidditch_replication_AppendRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AppendResponse__Output>): grpc.ClientUnaryCall;
  append(argument: _quidditch_replication_AppendRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_AppendResponse__Output>): grpc.ClientUnaryCall;
  append(argument: _quidditch_replication_AppendRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AppendResponse__Output>): grpc.ClientUnaryCall;
  append(argument: _quidditch_replication_AppendRequest, callback: grpc.requestCallback<_quidditch_replication_AppendResponse__Output>): grpc.ClientUnaryCall;
  
  Ask(argument: _quidditch_replication_AskRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AskResponse__Output>): grpc.ClientUnaryCall;
  Ask(argument: _quidditch_replication_AskRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_AskResponse__Output>): grpc.ClientUnaryCall;
  Ask(argument: _quidditch_replication_AskRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AskResponse__Output>): grpc.ClientUnaryCall;
  Ask(argument: _quidditch_replication_AskRequest, callback: grpc.requestCallback<_quidditch_replication_AskResponse__Output>): grpc.ClientUnaryCall;
  ask(argument: _quidditch_replication_AskRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AskResponse__Output>): grpc.ClientUnaryCall;
  ask(argument: _quidditch_replication_AskRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_AskResponse__Output>): grpc.ClientUnaryCall;
  ask(argument: _quidditch_replication_AskRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_AskResponse__Output>): grpc.ClientUnaryCall;
  ask(argument: _quidditch_replication_AskRequest, callback: grpc.requestCallback<_quidditch_replication_AskResponse__Output>): grpc.ClientUnaryCall;
  
  Fetch(argument: _quidditch_replication_FetchRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_FetchResponse__Output>): grpc.ClientUnaryCall;
  Fetch(argument: _quidditch_replication_FetchRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_FetchResponse__Output>): grpc.ClientUnaryCall;
  Fetch(argument: _quidditch_replication_FetchRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_FetchResponse__Output>): grpc.ClientUnaryCall;
  Fetch(argument: _quidditch_replication_FetchRequest, callback: grpc.requestCallback<_quidditch_replication_FetchResponse__Output>): grpc.ClientUnaryCall;
  fetch(argument: _quidditch_replication_FetchRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_FetchResponse__Output>): grpc.ClientUnaryCall;
  fetch(argument: _quidditch_replication_FetchRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_FetchResponse__Output>): grpc.ClientUnaryCall;
  fetch(argument: _quidditch_replication_FetchRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_FetchResponse__Output>): grpc.ClientUnaryCall;
  fetch(argument: _quidditch_replication_FetchRequest, callback: grpc.requestCallback<_quidditch_replication_FetchResponse__Output>): grpc.ClientUnaryCall;
  
  Join(argument: _quidditch_replication_JoinRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_JoinResponse__Output>): grpc.ClientUnaryCall;
  Join(argument: _quidditch_replication_JoinRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_JoinResponse__Output>): grpc.ClientUnaryCall;
  Join(argument: _quidditch_replication_JoinRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_JoinResponse__Output>): grpc.ClientUnaryCall;
  Join(argument: _quidditch_replication_JoinRequest, callback: grpc.requestCallback<_quidditch_replication_JoinResponse__Output>): grpc.ClientUnaryCall;
  join(argument: _quidditch_replication_JoinRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_JoinResponse__Output>): grpc.ClientUnaryCall;
  join(argument: _quidditch_replication_JoinRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_JoinResponse__Output>): grpc.ClientUnaryCall;
  join(argument: _quidditch_replication_JoinRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_JoinResponse__Output>): grpc.ClientUnaryCall;
  join(argument: _quidditch_replication_JoinRequest, callback: grpc.requestCallback<_quidditch_replication_JoinResponse__Output>): grpc.ClientUnaryCall;
  
  Read(argument: _quidditch_replication_ReadRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_ReadResponse__Output>): grpc.ClientUnaryCall;
  Read(argument: _quidditch_replication_ReadRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_ReadResponse__Output>): grpc.ClientUnaryCall;
  Read(argument: _quidditch_replication_ReadRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_ReadResponse__Output>): grpc.ClientUnaryCall;
  Read(argument: _quidditch_replication_ReadRequest, callback: grpc.requestCallback<_quidditch_replication_ReadResponse__Output>): grpc.ClientUnaryCall;
  read(argument: _quidditch_replication_ReadRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_ReadResponse__Output>): grpc.ClientUnaryCall;
  read(argument: _quidditch_replication_ReadRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_ReadResponse__Output>): grpc.ClientUnaryCall;
  read(argument: _quidditch_replication_ReadRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_ReadResponse__Output>): grpc.ClientUnaryCall;
  read(argument: _quidditch_replication_ReadRequest, callback: grpc.requestCallback<_quidditch_replication_ReadResponse__Output>): grpc.ClientUnaryCall;
  
  Search(argument: _quidditch_replication_SearchRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_SearchResponse__Output>): grpc.ClientUnaryCall;
  Search(argument: _quidditch_replication_SearchRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_SearchResponse__Output>): grpc.ClientUnaryCall;
  Search(argument: _quidditch_replication_SearchRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_SearchResponse__Output>): grpc.ClientUnaryCall;
  Search(argument: _quidditch_replication_SearchRequest, callback: grpc.requestCallback<_quidditch_replication_SearchResponse__Output>): grpc.ClientUnaryCall;
  search(argument: _quidditch_replication_SearchRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_SearchResponse__Output>): grpc.ClientUnaryCall;
  search(argument: _quidditch_replication_SearchRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_SearchResponse__Output>): grpc.ClientUnaryCall;
  search(argument: _quidditch_replication_SearchRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_SearchResponse__Output>): grpc.ClientUnaryCall;
  search(argument: _quidditch_replication_SearchRequest, callback: grpc.requestCallback<_quidditch_replication_SearchResponse__Output>): grpc.ClientUnaryCall;
  
  Write(argument: _quidditch_replication_WriteRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_WriteResponse__Output>): grpc.ClientUnaryCall;
  Write(argument: _quidditch_replication_WriteRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_WriteResponse__Output>): grpc.ClientUnaryCall;
  Write(argument: _quidditch_replication_WriteRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_WriteResponse__Output>): grpc.ClientUnaryCall;
  Write(argument: _quidditch_replication_WriteRequest, callback: grpc.requestCallback<_quidditch_replication_WriteResponse__Output>): grpc.ClientUnaryCall;
  write(argument: _quidditch_replication_WriteRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_WriteResponse__Output>): grpc.ClientUnaryCall;
  write(argument: _quidditch_replication_WriteRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_quidditch_replication_WriteResponse__Output>): grpc.ClientUnaryCall;
  write(argument: _quidditch_replication_WriteRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_quidditch_replication_WriteResponse__Output>): grpc.ClientUnaryCall;
  write(argument: _quidditch_replication_WriteRequest, callback: grpc.requestCallback<_quidditch_replication_WriteResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface ReplicationServiceHandlers extends grpc.UntypedServiceImplementation {
  Append: grpc.handleUnaryCall<_quidditch_replication_AppendRequest__Output, _quidditch_replication_AppendResponse>;
  
  Ask: grpc.handleUnaryCall<_quidditch_replication_AskRequest__Output, _quidditch_replication_AskResponse>;
  
  Fetch: grpc.handleUnaryCall<_quidditch_replication_FetchRequest__Output, _quidditch_replication_FetchResponse>;
  
  Join: grpc.handleUnaryCall<_quidditch_replication_JoinRequest__Output, _quidditch_replication_JoinResponse>;
  
  Read: grpc.handleUnaryCall<_quidditch_replication_ReadRequest__Output, _quidditch_replication_ReadResponse>;
  
  Search: grpc.handleUnaryCall<_quidditch_replication_SearchRequest__Output, _quidditch_replication_SearchResponse>;
  
  Write: grpc.handleUnaryCall<_quidditch_replication_WriteRequest__Output, _quidditch_replication_WriteResponse>;
  
}

export interface ReplicationServiceDefinition extends grpc.ServiceDefinition {
  Append: MethodDefinition<_quidditch_replication_AppendRequest, _quidditch_replication_AppendResponse, _quidditch_replication_AppendRequest__Output, _quidditch_replication_AppendResponse__Output>
  Ask: MethodDefinition<_quidditch_replication_AskRequest, _quidditch_replication_AskResponse, _quidditch_replication_AskRequest__Output, _quidditch_replication_AskResponse__Output>
  Fetch: MethodDefinition<_quidditch_replication_FetchRequest, _quidditch_replication_FetchResponse, _quidditch_replication_FetchRequest__Output, _quidditch_replication_FetchResponse__Output>
  Join: MethodDefinition<_quidditch_replication_JoinRequest, _quidditch_replication_JoinResponse, _quidditch_replication_JoinRequest__Output, _quidditch_replication_JoinResponse__Output>
  Read: MethodDefinition<_quidditch_replication_ReadRequest, _quidditch_replication_ReadResponse, _quidditch_replication_ReadRequest__Output, _quidditch_replication_ReadResponse__Output>
  Search: MethodDefinition<_quidditch_replication_SearchRequest, _quidditch_replication_SearchResponse, _quidditch_replication_SearchRequest__Output, _quidditch_replication_SearchResponse__Output>
  Write: MethodDefinition<_quidditch_replication_WriteRequest, _quidditch_replication_WriteResponse, _quidditch_replication_WriteRequest__Output, _quidditch_replication_WriteResponse__Output>
}
