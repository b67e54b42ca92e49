/** Implements `snapshot register`, `snapshot unregister` and `snapshot remove-cluster`. */
import { counted } from "../../common/base/counted.js";
import { commandFor } from "../../common/base/text.js";
import type { RepositoryInfo__Output } from "../../common/generated/quidditch/master/RepositoryInfo.js";
import type { SnapshotInfo__Output } from "../../common/generated/quidditch/master/SnapshotInfo.js";
import { rejection } from "../connection/call-failures.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  confirmed,
  readAllPages,
  say,
  show,
  warn,
  withDefaultTimeout,
} from "../context.js";
import { clusterRemovalMs, repositoryDefault } from "./limits.js";
import type { Location, RegisterOptions } from "./snapshot-arguments.js";
import { locationText, snapshotTable } from "./snapshot-view.js";
import { repositoryBudgetMs, repositoryChange } from "./waiting.js";
import { onlyCopyWarnings } from "./only-copies.js";

export const noRepositoryText: string = [
  "no snapshot repository is registered",
  "To use existing snapshots: quidditch-admin snapshot register LOCATION",
  "To back up all indices: quidditch-admin snapshot protect LOCATION",
].join("\n");

export async function readRepositories(context: CommandContext): Promise<RepositoryInfo__Output[]> {
  return (await context.client.read("ListRepositories", {}, callBudgetMs(context))).repositories;
}

/** Prints the warnings of the leader, such as those about unreadable snapshots. */
export async function readSnapshots(
  selection: {
    readonly repository: string;
    readonly names?: string[];
    readonly with_absent_indices?: true;
  },
  context: CommandContext,
): Promise<SnapshotInfo__Output[]> {
  const warnings = new Set<string>();
  const { snapshots } = await readAllPages("snapshots", 0, async ({ page_token: token }) => {
    const request = { ...selection, ...(token !== "" && { page_token: token }) };
    const page = await context.client.read("ListSnapshots", request, repositoryBudgetMs(context));
    for (const warning of page.warnings) warnings.add(warning);
    return { ...page, next_page_token: page.next_page_token ?? "" };
  });
  warn([...warnings], context);
  return snapshots;
}

/** Returns the value of `--repository`, or the name of the only repository. */
export async function chooseRepository(
  given: string | undefined,
  context: CommandContext,
): Promise<string> {
  if (given !== undefined) return given;
  const names = (await readRepositories(context)).map(({ name }) => name);
  const [only] = names;
  if (only === undefined) throw rejection(noRepositoryText);
  if (names.length === 1) return only;
  throw rejection(`choose one of the repositories with --repository: ${names.join(", ")}`);
}

export async function register(options: RegisterOptions, context: CommandContext): Promise<void> {
  show(await putRepository(options, context), () => [], context);
}

/** Keeps the name and the other settings of a location that is registered already. */
export async function putRepository(
  { repository, location }: RegisterOptions,
  context: CommandContext,
): Promise<RepositoryInfo__Output> {
  const all = await readRepositories(context);
  const name = repository ?? all.find((one) => isAt(one, location))?.name ?? repositoryDefault;
  const existing = all.find((one) => one.name === name);
  if (existing !== undefined && !isAt(existing, location)) {
    throw rejection(
      `repository ${name} is registered with another location: ${locationText(existing)}\n` +
        "To use both, add --repository NAME. To remove it: " +
        `quidditch-admin ${commandFor("snapshot unregister", name)}`,
    );
  }
  const entries = Object.entries({ ...existing?.settings, ...location.settings });
  const settings = Object.fromEntries(entries.filter(([, value]) => value !== ""));
  const request = { name, type: location.type, settings };
  const call = repositoryChange("snapshot status", context);
  const response = await context.client.change("PutRepository", request, call);
  warn(response.warnings, context);
  const nodes = counted(response.node_ids.length, "data node");
  say(`repository ${name}: ${locationText(location)}, checked on ${nodes}`, context);
  return request;
}

function isAt(registered: Location, location: Location): boolean {
  const { client = "default" } = registered.settings;
  const hasSameClient = (location.settings["client"] ?? client) === client;
  return hasSameClient && locationText(registered) === locationText(location);
}

export async function unregister(name: string, context: CommandContext): Promise<void> {
  const call = changeCall("snapshot status", context);
  const { names } = await context.client.change("DeleteRepository", { names: [name] }, call);
  if (names.length === 0) throw rejection(`no repository matches ${name}`);
  show({ names }, () => names.map((one) => `unregistered ${one}; its files stay`), context);
}

export async function removeCluster(
  options: {
    readonly repository: string | undefined;
    readonly clusterUuid: string;
    readonly acceptsDataLoss: boolean;
  },
  given: CommandContext,
): Promise<void> {
  const { clusterUuid, acceptsDataLoss } = options;
  const repository = await chooseRepository(options.repository, given);
  const all = await readSnapshots({ repository, with_absent_indices: true }, given);
  const snapshots = all.filter((one) => one.cluster_uuid === clusterUuid);
  if (snapshots.length > 0) say(snapshotTable(snapshots).join("\n"), given);
  if (!all.some((one) => !one.is_foreign && one.state === "SUCCESS")) {
    warn([`this cluster has no successful snapshot in ${repository} yet`], given);
  }
  warn(
    onlyCopyWarnings(all, (one) => one.cluster_uuid === clusterUuid),
    given,
  );
  const what = `${counted(snapshots.length, "snapshot")} of cluster ${clusterUuid}`;
  if (!acceptsDataLoss) throw rejection(`to delete ${what} permanently, add --accept-data-loss`);
  const context = await confirmed(`Permanently delete ${what}?`, given, "nothing was deleted");
  const request = { name: repository, dead_cluster_uuid: clusterUuid, accept_data_loss: true };
  const call = changeCall("snapshot list", withDefaultTimeout(context, clusterRemovalMs));
  const response = await context.client.change("CleanUpRepository", request, call);
  const objects = counted(response.deleted_objects, "object");
  show(response, () => [`deleted ${what} (${objects})`], context);
}
