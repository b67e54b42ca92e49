/** Finds and cancels tasks on all data nodes. Only the node that runs a task knows it. */
import type { AssembledNode } from "../../library/assembly.js";
import { textOf } from "../../library/call-error.js";
import type { TaskSelection } from "../../library/network/task-service.js";
import { RestError } from "../../../common/rest/errors.js";
import { taskCallMs } from "./limits.js";
import { taskNumberMin, type TaskReport, type Tasks } from "./tasks.js";

export interface TaskDeps extends Pick<AssembledNode, "view" | "peers" | "stopping"> {
  readonly tasks: Tasks;
  /** If set, all tasks of other owners are missing. */
  readonly taskOwner?: string | undefined;
}

export interface TaskId {
  readonly nodeId: string;
  readonly number: number;
}

export interface NodeTasks {
  readonly nodeId: string;
  readonly reports: readonly TaskReport[];
  /** Set if the tasks of the node are unknown. */
  readonly error?: RestError;
}

/** Returns undefined unless a data node can have created the ID. */
export function taskIdOf(text: string): TaskId | undefined {
  const [, nodeId, digits] = /^(.+):(\d{1,15})$/.exec(text) ?? [];
  const number = Number(digits);
  return nodeId !== undefined && number >= taskNumberMin ? { nodeId, number } : undefined;
}

/** An older node would ignore an owner in the selection, so each task is cancelled by its number. */
export async function tasksOn(
  deps: TaskDeps,
  nodeId: string,
  selection: TaskSelection,
): Promise<NodeTasks> {
  if (deps.taskOwner === undefined) return allTasksOn(deps, nodeId, selection);
  const found = await allTasksOn(deps, nodeId, { ...selection, cancels: false });
  const reports = found.reports.filter(({ task }) => task.headers?.owner === deps.taskOwner);
  if (!selection.cancels) return { ...found, reports };
  const cancelled = await Promise.all(
    reports.map(({ task }) => allTasksOn(deps, nodeId, { ...selection, number: task.id })),
  );
  const failed = [found, ...cancelled].find(({ error }) => error !== undefined);
  return { ...failed, nodeId, reports: cancelled.flatMap((one) => one.reports) };
}

async function allTasksOn(
  { tasks, view, peers, stopping }: TaskDeps,
  nodeId: string,
  selection: TaskSelection,
): Promise<NodeTasks> {
  const parsed = (texts: readonly string[]): NodeTasks => ({
    nodeId,
    reports: texts.map((text) => JSON.parse(text) as TaskReport),
  });
  const failed = (why: string): NodeTasks => {
    const text =
      `node [${nodeId}] ${why}. Its tasks are lost, unless it is still running. ` +
      "If it has stopped, repeat their requests";
    return { nodeId, reports: [], error: new RestError(503, "node_not_connected_exception", text) };
  };
  if (nodeId === tasks.nodeId) return parsed(tasks.select(selection));
  const address = view.nodes.get(nodeId)?.address;
  if (address === undefined) return view.isKnown ? parsed([]) : failed("is not known here yet");
  const limits = { deadlineMs: taskCallMs, signal: stopping };
  return peers
    .selectTasks(address, { ...selection, node_id: nodeId }, limits)
    .then(parsed, (error: unknown) => failed(`does not respond: ${textOf(error)}`));
}

/** @throws RestError if the task is lost, or its node does not respond. */
export async function reportOf(deps: TaskDeps, { nodeId, number }: TaskId): Promise<TaskReport> {
  const { reports, error } = await tasksOn(deps, nodeId, { number, actions: [], cancels: false });
  if (reports[0] !== undefined) return reports[0];
  const text =
    `task [${nodeId}:${number}] is lost: its node has stopped or restarted, or has discarded ` +
    "the result. The task may have done only a part of its work; repeat its request";
  throw error ?? new RestError(404, "resource_not_found_exception", text);
}
