/**
 * Whether committed requests about indices did what the API promises, by the small model that also
 * judges the histories of real clusters. It shares nothing with the product's state machine, of
 * which everything else here that knows the right answer is one more copy.
 */
import type { Command } from "../../src/state/commands.js";
import { needsWholeMapping } from "../../src/state/mapping-source.js";
import type { CommandResult } from "../../src/state/outcome.js";
import type { ClusterState, IndexRecord } from "../../src/state/model.js";
import {
  indexCatalogueModel as model,
  type IndexInput,
  type IndexOutput,
  type IndexView,
  type NameState,
} from "../linearizability/models/index-catalogue.js";
import type { Findings } from "./violation.js";

/** The setting in which clients put a value that nobody else writes. */
export const markSetting = "index.sim";

/** See the file comment. */
export class CatalogueChecker {
  readonly #findings: Findings;
  readonly #names = new Map<string, NameState>();

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  /** A client's request was applied, and `state` came of it. */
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

/** Undefined for a refusal that none of these requests deserves. */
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
