import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { AppendRequest as _quidditch_replication_AppendRequest, AppendRequest__Output as _quidditch_replication_AppendRequest__Output } from './quidditch/replication/AppendRequest.js';
import type { AppendResponse as _quidditch_replication_AppendResponse, AppendResponse__Output as _quidditch_replication_AppendResponse__Output } from './quidditch/replication/AppendResponse.js';
import type { AskRequest as _quidditch_replication_AskRequest, AskRequest__Output as _quidditch_replication_AskRequest__Output } from './quidditch/replication/AskRequest.js';
import type { AskResponse as _quidditch_replication_AskResponse, AskResponse__Output as _quidditch_replication_AskResponse__Output } from './quidditch/replication/AskResponse.js';
import type { AwaitVersionRequest as _quidditch_replication_AwaitVersionRequest, AwaitVersionRequest__Output as _quidditch_replication_AwaitVersionRequest__Output } from './quidditch/replication/AwaitVersionRequest.js';
import type { AwaitVersionResponse as _quidditch_replication_AwaitVersionResponse, AwaitVersionResponse__Output as _quidditch_replication_AwaitVersionResponse__Output } from './quidditch/replication/AwaitVersionResponse.js';
import type { ChainHead as _quidditch_replication_ChainHead, ChainHead__Output as _quidditch_replication_ChainHead__Output } from './quidditch/replication/ChainHead.js';
import type { ChainObject as _quidditch_replication_ChainObject, ChainObject__Output as _quidditch_replication_ChainObject__Output } from './quidditch/replication/ChainObject.js';
import type { Document as _quidditch_replication_Document, Document__Output as _quidditch_replication_Document__Output } from './quidditch/replication/Document.js';
import type { DocumentPage as _quidditch_replication_DocumentPage, DocumentPage__Output as _quidditch_replication_DocumentPage__Output } from './quidditch/replication/DocumentPage.js';
import type { ExpungeCopyRequest as _quidditch_replication_ExpungeCopyRequest, ExpungeCopyRequest__Output as _quidditch_replication_ExpungeCopyRequest__Output } from './quidditch/replication/ExpungeCopyRequest.js';
import type { ExpungeCopyResponse as _quidditch_replication_ExpungeCopyResponse, ExpungeCopyResponse__Output as _quidditch_replication_ExpungeCopyResponse__Output } from './quidditch/replication/ExpungeCopyResponse.js';
import type { FetchRequest as _quidditch_replication_FetchRequest, FetchRequest__Output as _quidditch_replication_FetchRequest__Output } from './quidditch/replication/FetchRequest.js';
import type { FetchResponse as _quidditch_replication_FetchResponse, FetchResponse__Output as _quidditch_replication_FetchResponse__Output } from './quidditch/replication/FetchResponse.js';
import type { History as _quidditch_replication_History, History__Output as _quidditch_replication_History__Output } from './quidditch/replication/History.js';
import type { ImagePart as _quidditch_replication_ImagePart, ImagePart__Output as _quidditch_replication_ImagePart__Output } from './quidditch/replication/ImagePart.js';
import type { JoinRequest as _quidditch_replication_JoinRequest, JoinRequest__Output as _quidditch_replication_JoinRequest__Output } from './quidditch/replication/JoinRequest.js';
import type { JoinResponse as _quidditch_replication_JoinResponse, JoinResponse__Output as _quidditch_replication_JoinResponse__Output } from './quidditch/replication/JoinResponse.js';
import type { LogEntry as _quidditch_replication_LogEntry, LogEntry__Output as _quidditch_replication_LogEntry__Output } from './quidditch/replication/LogEntry.js';
import type { LogEntryHead as _quidditch_replication_LogEntryHead, LogEntryHead__Output as _quidditch_replication_LogEntryHead__Output } from './quidditch/replication/LogEntryHead.js';
import type { LogPoint as _quidditch_replication_LogPoint, LogPoint__Output as _quidditch_replication_LogPoint__Output } from './quidditch/replication/LogPoint.js';
import type { Operation as _quidditch_replication_Operation, Operation__Output as _quidditch_replication_Operation__Output } from './quidditch/replication/Operation.js';
import type { Outcome as _quidditch_replication_Outcome, Outcome__Output as _quidditch_replication_Outcome__Output } from './quidditch/replication/Outcome.js';
import type { ReadRequest as _quidditch_replication_ReadRequest, ReadRequest__Output as _quidditch_replication_ReadRequest__Output } from './quidditch/replication/ReadRequest.js';
import type { ReadResponse as _quidditch_replication_ReadResponse, ReadResponse__Output as _quidditch_replication_ReadResponse__Output } from './quidditch/replication/ReadResponse.js';
import type { Repair as _quidditch_replication_Repair, Repair__Output as _quidditch_replication_Repair__Output } from './quidditch/replication/Repair.js';
import type { ReplicaState as _quidditch_replication_ReplicaState, ReplicaState__Output as _quidditch_replication_ReplicaState__Output } from './quidditch/replication/ReplicaState.js';
import type { ReplicationServiceClient as _quidditch_replication_ReplicationServiceClient, ReplicationServiceDefinition as _quidditch_replication_ReplicationServiceDefinition } from './quidditch/replication/ReplicationService.js';
import type { Run as _quidditch_replication_Run, Run__Output as _quidditch_replication_Run__Output } from './quidditch/replication/Run.js';
import type { SearchRequest as _quidditch_replication_SearchRequest, SearchRequest__Output as _quidditch_replication_SearchRequest__Output } from './quidditch/replication/SearchRequest.js';
import type { SearchResponse as _quidditch_replication_SearchResponse, SearchResponse__Output as _quidditch_replication_SearchResponse__Output } from './quidditch/replication/SearchResponse.js';
import type { SelectTasksRequest as _quidditch_replication_SelectTasksRequest, SelectTasksRequest__Output as _quidditch_replication_SelectTasksRequest__Output } from './quidditch/replication/SelectTasksRequest.js';
import type { SelectTasksResponse as _quidditch_replication_SelectTasksResponse, SelectTasksResponse__Output as _quidditch_replication_SelectTasksResponse__Output } from './quidditch/replication/SelectTasksResponse.js';
import type { StateServiceClient as _quidditch_replication_StateServiceClient, StateServiceDefinition as _quidditch_replication_StateServiceDefinition } from './quidditch/replication/StateService.js';
import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from './quidditch/replication/Target.js';
import type { TaskServiceClient as _quidditch_replication_TaskServiceClient, TaskServiceDefinition as _quidditch_replication_TaskServiceDefinition } from './quidditch/replication/TaskService.js';
import type { WriteRequest as _quidditch_replication_WriteRequest, WriteRequest__Output as _quidditch_replication_WriteRequest__Output } from './quidditch/replication/WriteRequest.js';
import type { WriteResponse as _quidditch_replication_WriteResponse, WriteResponse__Output as _quidditch_replication_WriteResponse__Output } from './quidditch/replication/WriteResponse.js';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  quidditch: {
    replication: {
      AppendRequest: MessageTypeDefinition<_quidditch_replication_AppendRequest, _quidditch_replication_AppendRequest__Output>
      AppendResponse: MessageTypeDefinition<_quidditch_replication_AppendResponse, _quidditch_replication_AppendResponse__Output>
      AskRequest: MessageTypeDefinition<_quidditch_replication_AskRequest, _quidditch_replication_AskRequest__Output>
      AskResponse: MessageTypeDefinition<_quidditch_replication_AskResponse, _quidditch_replication_AskResponse__Output>
      AwaitVersionRequest: MessageTypeDefinition<_quidditch_replication_AwaitVersionRequest, _quidditch_replication_AwaitVersionRequest__Output>
      AwaitVersionResponse: MessageTypeDefinition<_quidditch_replication_AwaitVersionResponse, _quidditch_replication_AwaitVersionResponse__Output>
      ChainHead: MessageTypeDefinition<_quidditch_replication_ChainHead, _quidditch_replication_ChainHead__Output>
      ChainObject: MessageTypeDefinition<_quidditch_replication_ChainObject, _quidditch_replication_ChainObject__Output>
      Document: MessageTypeDefinition<_quidditch_replication_Document, _quidditch_replication_Document__Output>
      DocumentPage: MessageTypeDefinition<_quidditch_replication_DocumentPage, _quidditch_replication_DocumentPage__Output>
      ExpungeCopyRequest: MessageTypeDefinition<_quidditch_replication_ExpungeCopyRequest, _quidditch_replication_ExpungeCopyRequest__Output>
      ExpungeCopyResponse: MessageTypeDefinition<_quidditch_replication_ExpungeCopyResponse, _quidditch_replication_ExpungeCopyResponse__Output>
      FetchRequest: MessageTypeDefinition<_quidditch_replication_FetchRequest, _quidditch_replication_FetchRequest__Output>
      FetchResponse: MessageTypeDefinition<_quidditch_replication_FetchResponse, _quidditch_replication_FetchResponse__Output>
      History: MessageTypeDefinition<_quidditch_replication_History, _quidditch_replication_History__Output>
      ImagePart: MessageTypeDefinition<_quidditch_replication_ImagePart, _quidditch_replication_ImagePart__Output>
      JoinRequest: MessageTypeDefinition<_quidditch_replication_JoinRequest, _quidditch_replication_JoinRequest__Output>
      JoinResponse: MessageTypeDefinition<_quidditch_replication_JoinResponse, _quidditch_replication_JoinResponse__Output>
      LogEntry: MessageTypeDefinition<_quidditch_replication_LogEntry, _quidditch_replication_LogEntry__Output>
      LogEntryHead: MessageTypeDefinition<_quidditch_replication_LogEntryHead, _quidditch_replication_LogEntryHead__Output>
      LogPoint: MessageTypeDefinition<_quidditch_replication_LogPoint, _quidditch_replication_LogPoint__Output>
      Operation: MessageTypeDefinition<_quidditch_replication_Operation, _quidditch_replication_Operation__Output>
      Outcome: MessageTypeDefinition<_quidditch_replication_Outcome, _quidditch_replication_Outcome__Output>
      ReadRequest: MessageTypeDefinition<_quidditch_replication_ReadRequest, _quidditch_replication_ReadRequest__Output>
      ReadResponse: MessageTypeDefinition<_quidditch_replication_ReadResponse, _quidditch_replication_ReadResponse__Output>
      Repair: MessageTypeDefinition<_quidditch_replication_Repair, _quidditch_replication_Repair__Output>
      ReplicaState: MessageTypeDefinition<_quidditch_replication_ReplicaState, _quidditch_replication_ReplicaState__Output>
      ReplicationService: SubtypeConstructor<typeof grpc.Client, _quidditch_replication_ReplicationServiceClient> & { service: _quidditch_replication_ReplicationServiceDefinition }
      Run: MessageTypeDefinition<_quidditch_replication_Run, _quidditch_replication_Run__Output>
      SearchRequest: MessageTypeDefinition<_quidditch_replication_SearchRequest, _quidditch_replication_SearchRequest__Output>
      SearchResponse: MessageTypeDefinition<_quidditch_replication_SearchResponse, _quidditch_replication_SearchResponse__Output>
      SelectTasksRequest: MessageTypeDefinition<_quidditch_replication_SelectTasksRequest, _quidditch_replication_SelectTasksRequest__Output>
      SelectTasksResponse: MessageTypeDefinition<_quidditch_replication_SelectTasksResponse, _quidditch_replication_SelectTasksResponse__Output>
      StateService: SubtypeConstructor<typeof grpc.Client, _quidditch_replication_StateServiceClient> & { service: _quidditch_replication_StateServiceDefinition }
      Target: MessageTypeDefinition<_quidditch_replication_Target, _quidditch_replication_Target__Output>
      TaskService: SubtypeConstructor<typeof grpc.Client, _quidditch_replication_TaskServiceClient> & { service: _quidditch_replication_TaskServiceDefinition }
      WriteRequest: MessageTypeDefinition<_quidditch_replication_WriteRequest, _quidditch_replication_WriteRequest__Output>
      WriteResponse: MessageTypeDefinition<_quidditch_replication_WriteResponse, _quidditch_replication_WriteResponse__Output>
    }
  }
}

