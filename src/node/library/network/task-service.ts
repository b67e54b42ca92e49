/** TaskService of proto/replication.proto, for a program that runs tasks for its clients. */
import { type Server, status } from "@grpc/grpc-js";

import type { ExpungeCopyRequest__Output } from "../../../common/generated/quidditch/replication/ExpungeCopyRequest.js";
import type { SelectTasksRequest__Output } from "../../../common/generated/quidditch/replication/SelectTasksRequest.js";
import { CallError, textOf } from "../call-error.js";
import { taskService } from "../replication/messages.js";
import type { StoredCopies } from "../replication/stored-copies.js";
import { unaryHandler } from "./server.js";

export type SelectTasksRequest = SelectTasksRequest__Output;
export type ExpungeCopyRequest = ExpungeCopyRequest__Output;
export type TaskSelection = Omit<SelectTasksRequest, "node_id">;

export interface TaskSource {
  readonly nodeId: string;
  select(selection: TaskSelection): string[];
}

type Copies = Pick<StoredCopies, "find">;

export function addTaskService(server: Server, tasks: TaskSource, copies: Copies): void {
  const requireOwn = ({ node_id: nodeId }: { readonly node_id: string }): void => {
    if (nodeId === tasks.nodeId) return;
    throw new CallError(status.FAILED_PRECONDITION, `its address belongs to ${tasks.nodeId}`);
  };
  const gate = { pass: (): Promise<void> => Promise.resolve() };
  server.addService(taskService.service, {
    SelectTasks: unaryHandler(gate, (request: SelectTasksRequest) => {
      requireOwn(request);
      return { reports: tasks.select(request) };
    }),
    ExpungeCopy: unaryHandler(gate, async (request: ExpungeCopyRequest) => {
      requireOwn(request);
      await expungeCopy(copies, request);
      return {};
    }),
  });
}

/** A failure, such as a full disk, leaves the copy usable. @throws CallError */
async function expungeCopy(copies: Copies, request: ExpungeCopyRequest): Promise<void> {
  const copy = copies.find(request.index_uuid, request.shard_id);
  if (copy === undefined) throw new CallError(status.NOT_FOUND, "it no longer has the copy");
  await copy.log
    .attempt((store) => store.expunge?.())
    .catch((error: unknown) => {
      throw new CallError(status.INTERNAL, textOf(error));
    });
}
