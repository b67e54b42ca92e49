/** Lists the paths that a segment has values for, but the mapping has no type for. */
import type { Steps } from "../../../common/base/steps.js";
import type { Shape } from "../fields/indexers.js";
import { hasMembers, isUnmapped, type Mapping } from "../fields/mapping.js";
import type { Rule } from "../fields/rule.js";
import { SourceWalker } from "../fields/source-walker.js";
import { StandIns } from "../fields/stand-ins.js";
import { pathsOf } from "./segment-paths.js";
import type { Segment } from "./segment.js";
import { sourcesIn } from "./sources.js";

export interface UnmappedPaths {
  /** See {@link Mapping.isOutside}. */
  readonly outside: readonly string[];
  /** Such as a guessed object that also has a string. The size of the mapping limits these. */
  readonly others: readonly string[];
  /** For the values of the paths outside. */
  readonly standIns: readonly Rule[];
  readonly memoryBytes: number;
}

const bytesPerPath = 40;
const bytesPerRule = 1000;

export function* unmappedPathsIn(segment: Segment, mapping: Mapping): Steps<UnmappedPaths> {
  const [outside, others]: [string[], string[]] = [[], []];
  const standIns = new StandIns(mapping);
  let memoryBytes = 0;
  const listed = (yield* listedShapes(segment, mapping)) ?? (yield* readShapes(segment, mapping));
  for (const [path, shapes] of listed) {
    if (shapes.every((shape) => shape === "object")) continue;
    if (mapping.isOutside(path)) {
      outside.push(path);
      for (const shape of shapes) standIns.candidatesFor(path, shape);
    } else if (isUnmapped(mapping.fieldAt(path))) others.push(path);
    else continue;
    memoryBytes += bytesPerPath + path.length;
  }
  const used = outside.length === 0 ? [] : standIns.used;
  return { outside, others, standIns: used, memoryBytes: memoryBytes + bytesPerRule * used.length };
}

type PathShapes = Iterable<readonly [path: string, shapes: readonly Shape[]]>;

/** Returns undefined if the segment has not listed the members of an object that now has some. */
function* listedShapes(segment: Segment, mapping: Mapping): Steps<PathShapes | undefined> {
  const listed: [string, Shape[]][] = [];
  for (const [path, samples] of pathsOf(segment)) {
    const shapes = samples.map(([shape]) => shape);
    if (shapes.includes("whole") && hasMembers(mapping.fieldAt(path))) return undefined;
    listed.push([path, shapes]);
    yield;
  }
  return listed;
}

function* readShapes(segment: Segment, mapping: Mapping): Steps<PathShapes> {
  const shapes = new Map<string, Shape[]>();
  const walker = new SourceWalker(mapping, (path, shape) => {
    shapes.set(path, [...(shapes.get(path) ?? []), shape]);
    return () => undefined;
  });
  for (const [, source] of sourcesIn(segment)) {
    if (source !== undefined) walker.walk(source);
    yield;
  }
  return shapes;
}
