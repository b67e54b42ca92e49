/** Attributes of data nodes, and the allocation filters that match them. */
import type { NodeFilter, NodeFilters } from "../settings/allocation-settings.js";
import { hasCapability, type NodeRecord } from "../../../common/model/model.js";
import { globOf } from "../../../common/base/glob.js";
import { hostPortText } from "../../../common/base/host-port.js";

export interface FilterObjection {
  readonly key: string;
  readonly text: string;
}

const addressAttributes: readonly string[] = ["_ip", "_host_ip", "_publish_ip"];

/** Returns the first filter that rules out the node, or undefined if all filters allow it. */
export function filterObjection(
  { include, require, exclude }: NodeFilters,
  node: NodeRecord,
): FilterObjection | undefined {
  const [first] = include;
  if (first !== undefined && !anyMatches(include, node)) {
    const text = `node [${node.nodeId}] matches none of ${include.map(filterText).join(", ")}`;
    return { key: first.key, text };
  }
  for (const filter of require) {
    if (matchesAll(filter, node)) continue;
    return { key: filter.key, text: `node [${node.nodeId}] does not match ${filterText(filter)}` };
  }
  for (const filter of exclude) {
    if (!matchesAny(filter, node)) continue;
    return { key: filter.key, text: `node [${node.nodeId}] matches ${filterText(filter)}` };
  }
  return undefined;
}

function anyMatches(filters: readonly NodeFilter[], node: NodeRecord): boolean {
  for (const filter of filters) if (matchesAny(filter, node)) return true;
  return false;
}

function matchesAny({ attribute, values }: NodeFilter, node: NodeRecord): boolean {
  const value = attributeOf(node, attribute);
  if (value === undefined) return false;
  if (values.length > shortListCountMax) return matchesLongList(values, value);
  for (const matches of globsOf(values)) if (matches(value)) return true;
  return false;
}

const shortListCountMax = 16;
/** For each long list of a filter, the values that match it and those that do not. */
const longLists = new WeakMap<
  readonly string[],
  {
    readonly results: Map<string, boolean>;
    readonly patterns: readonly ((text: string) => boolean)[];
  }
>();

/** A list can have thousands of items, and each node is compared with it many times. */
function matchesLongList(list: readonly string[], value: string): boolean {
  let known = longLists.get(list);
  if (known === undefined) {
    const names = list.filter((one) => !one.includes("*"));
    known = {
      results: new Map(names.map((one) => [one, true])),
      patterns: list.filter((one) => one.includes("*")).map(globOf),
    };
    longLists.set(list, known);
  }
  const result = known.results.get(value) ?? known.patterns.some((matches) => matches(value));
  known.results.set(value, result);
  return result;
}

/**
 * True if the attribute matches every value of the filter. For addresses, one match is enough,
 * because a node has only one address.
 */
function matchesAll(filter: NodeFilter, node: NodeRecord): boolean {
  const { attribute, values } = filter;
  if (addressAttributes.includes(attribute)) return matchesAny(filter, node);
  const value = attributeOf(node, attribute);
  if (value === undefined) return false;
  for (const matches of globsOf(values)) if (!matches(value)) return false;
  return true;
}

const compiledLists = new WeakMap<readonly string[], readonly ((text: string) => boolean)[]>();

/** Placement compares each node with a filter many times, so its patterns are compiled once. */
function globsOf(patterns: readonly string[]): readonly ((text: string) => boolean)[] {
  let globs = compiledLists.get(patterns);
  if (globs === undefined) {
    globs = patterns.map(globOf);
    compiledLists.set(patterns, globs);
  }
  return globs;
}

function filterText({ key, values }: NodeFilter): string {
  return `[${key}=${values.join(",")}]`;
}

export function labelOf(node: NodeRecord, name: string): string | undefined {
  const { labels } = node.attributes;
  return Object.hasOwn(labels, name) ? labels[name] : undefined;
}

export function attributeOf(node: NodeRecord, attribute: string): string | undefined {
  switch (attribute) {
    case "_name":
    case "_id":
      return node.nodeId;
    case "_ip":
    case "_host_ip":
    case "_publish_ip":
    case "_host":
      return node.bindAddr;
    case "_tier":
      return node.attributes.storageTier;
    default:
      return labelOf(node, attribute);
  }
}

export function addressOf(node: Pick<NodeRecord, "bindAddr" | "grpcPort">): string {
  return hostPortText({ host: node.bindAddr, port: node.grpcPort });
}

/**
 * Returns the name that the certificate of the node must have, or undefined if it does not use TLS.
 */
export function tlsNameOf(node: Pick<NodeRecord, "nodeId" | "capabilities">): string | undefined {
  return hasCapability(node, "tls") ? node.nodeId : undefined;
}
