/** TaskService of proto/replication.proto, for a program that runs tasks for its clients. */
import { type Server, status } from "@grpc/grpc-js";

import type { SelectTasksRequest__Output } from "../../../common/generated/quidditch/replication/SelectTasksRequest.js";
import { CallError } from "../call-error.js";
import { taskService } from "../replication/messages.js";
import { unaryHandler } from "./server.js";

export type SelectTasksRequest = SelectTasksRequest__Output;
export type TaskSelection = Omit<SelectTasksRequest, "node_id">;

export interface TaskSource {
  readonly nodeId: string;
  select(selection: TaskSelection): string[];
}

export function addTaskService(server: Server, tasks: TaskSource): void {
  const select = (request: SelectTasksRequest): object => {
    if (request.node_id === tasks.nodeId) return { reports: tasks.select(request) };
    throw new CallError(status.FAILED_PRECONDITION, `its address belongs to ${tasks.nodeId}`);
  };
  const gate = { pass: (): Promise<void> => Promise.resolve() };
  server.addService(taskService.service, { SelectTasks: unaryHandler(gate, select) });
}
