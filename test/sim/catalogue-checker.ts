/**
 * Compares committed requests about indices with the small model that also checks the histories of
 * real clusters. That model shares no code with the product's state machine, unlike the reference.
 */
import type { Command } from "../../src/master/state/commands.js";
import { needsWholeMapping } from "../../src/master/state/mappings/mapping-source.js";
import type { CommandResult } from "../../src/master/state/outcome.js";
import type { ClusterState, IndexRecord } from "../../src/common/model/model.js";
import {
  indexCatalogueModel as model,
  type IndexInput,
  type IndexOutput,
  type IndexView,
  type NameState,
} from "../faults/linearizability/models/index-catalogue.js";
import type { Findings } from "./violation.js";

/** The setting to which each request writes a unique value. */
export const markSetting = "index.sim";

export class CatalogueChecker {
  readonly #findings: Findings;
  readonly #names = new Map<string, NameState>();

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  /** Called with the state after a client's request was applied. */
  applied(command: Command, result: CommandResult, state: ClusterState): void {
    const input = inputOf(command);
    if (input === undefined || needsWholeMapping(result)) return;
    const { name } = input;
    const output = outputOf(input, result, state.version);
    const view = viewOf(state.indices.get(name));
    const seen: IndexOutput = { kind: "read", version: state.version, index: view };
    const known = this.#names.get(name) ?? model.init;
    const written = output === undefined ? undefined : model.step(known, input, output)?.[0];
    const next = written && model.step(written, { kind: "get", name }, seen)?.[0];
    if (next !== undefined) this.#names.set(name, next);
    this.#findings.expect(next !== undefined, "catalogue", () => {
      const what = result.ok ? model.describe(input, output) : `${name}: ${result.message}`;
      return `${what}, then ${model.describe({ kind: "get", name }, seen)}, after ${model.key(known)}`;
    });
  }
}

function inputOf(command: Command): IndexInput | undefined {
  switch (command.kind) {
    case "index.create": {
      const { name, settings } = command;
      return { kind: "create", name, mark: settings.custom[markSetting] ?? "" };
    }
    case "index.settings": {
      const { name, patch, expectedVersion } = command;
      const expected = expectedVersion === undefined ? {} : { expectedVersion };
      return { kind: "update", name, mark: patch.custom?.[markSetting] ?? "", ...expected };
    }
    case "index.delete":
      return { kind: "delete", name: command.name };
    default:
      return undefined;
  }
}

/** Returns undefined for an error that none of these requests may get. */
function outputOf(
  { kind }: IndexInput,
  result: CommandResult,
  version: number,
): IndexOutput | undefined {
  if (result.ok) {
    return kind === "create"
      ? { kind: "created", version, uuid: result.indexUuid }
      : { kind: "done", version };
  }
  switch (result.code) {
    case "index_already_exists":
      return { kind: "exists" };
    case "index_not_found":
      return { kind: "missing" };
    case "version_conflict":
      return { kind: "conflict" };
    default:
      return undefined;
  }
}

function viewOf(index: IndexRecord | undefined): IndexView | undefined {
  if (index === undefined) return undefined;
  const { uuid, version, settings } = index;
  return { uuid, version, mark: settings.custom[markSetting] ?? "" };
}
