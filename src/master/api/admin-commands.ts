/** Commands that several responses suggest, without the program name `quidditch-admin`. */
import { commandFor, commandLine } from "../../common/base/text.js";
import type { NodeIntent, NodeIntentKind } from "../../common/model/model.js";

const cancellingVerbs: Readonly<Record<NodeIntentKind, string>> = {
  drain: "undrain",
  replace: "undrain",
  exclude: "include",
  restart: "include",
};

export function cancelCommand({ kind, nodeId }: Pick<NodeIntent, "kind" | "nodeId">): string {
  return commandFor(`node ${cancellingVerbs[kind]}`, nodeId);
}

/** A value of null resets the cluster setting. */
export function settingCommand(key: string, value: string | null): string {
  return value === null
    ? commandLine`settings unset ${key}`
    : commandLine`settings set ${key}=${value}`;
}
