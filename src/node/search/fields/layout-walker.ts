/** Has the effect of a {@link SourceWalker}, for sources with the layout of an earlier one. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { type Shape, shapeOf } from "./indexers.js";
import type { Mapping } from "./mapping.js";
import type { Scalar } from "./scalars.js";
import { SourceLayouts } from "./source-layouts.js";
import { type Receiver, type ReceiverOf, SourceWalker } from "./source-walker.js";

export type ValueCheck = (value: Scalar | null) => boolean;

/** Returns undefined for a path whose sources must be parsed. */
export type ValueCheckOf = (path: string) => ValueCheck | undefined;

interface Leaf {
  readonly path: string;
  readonly accepts: ValueCheck;
  readonly receivers: Map<Shape, Receiver>;
  /** The shape of the last value, and its receiver. */
  shape: Shape | undefined;
  receive: Receiver;
}

/** Only the n-grams of guessed fields depend on the rest of their source. */
const unusedSource: JsonObject = {};
/** JavaScript orders such keys by their value, and not as the text does. */
const numericKey = /(?:^|\.)\d+(?:\.|$)/;

const ignore: Receiver = () => undefined;

export class LayoutWalker {
  readonly #layouts: SourceLayouts<Leaf>;
  readonly #receiverOf: ReceiverOf;
  readonly #checkOf: ValueCheckOf;
  readonly #leaves = new Map<string, Leaf | undefined>();
  readonly #lister: SourceWalker;
  /** The leaves of the source that is being learned. */
  #listed: (Leaf | undefined)[] = [];

  constructor(
    mapping: Mapping,
    receiverOf: ReceiverOf,
    checkOf: ValueCheckOf,
    stepsCountMax: number,
  ) {
    this.#layouts = new SourceLayouts(mapping.mayHaveGrams ? 0 : stepsCountMax);
    this.#receiverOf = receiverOf;
    this.#checkOf = checkOf;
    this.#lister = new SourceWalker(mapping, (path, shape) => {
      if (shape === "object") return ignore;
      const leaf = shape === "whole" ? undefined : this.#leafAt(path);
      return (value) => {
        this.#listed.push(leaf?.accepts(value as Scalar | null) === true ? leaf : undefined);
      };
    });
  }

  /** The receivers must have had this source, because later ones do not repeat its objects. */
  learn(text: string, source: JsonObject): void {
    if (!this.#layouts.mayLearn(text)) return;
    this.#listed = [];
    this.#lister.walk(source);
    const leaves = this.#listed.filter((leaf) => leaf !== undefined);
    this.#layouts.learn(text, leaves.length === this.#listed.length ? leaves : undefined);
  }

  /** Returns false, and has no effect, if the layout is unknown or a value fails its check. */
  walk(text: string): boolean {
    const count = this.#layouts.match(text);
    const { leaves, values } = this.#layouts;
    for (let at = 0; at < count; at++)
      if (leaves[at]?.accepts(values[at] ?? null) !== true) return false;
    for (let at = 0; at < count; at++) {
      const leaf = leaves[at];
      if (leaf !== undefined) this.#send(leaf, values[at] ?? null);
    }
    return count >= 0;
  }

  #send(leaf: Leaf, value: Scalar | null): void {
    const shape = shapeOf(value);
    if (shape !== leaf.shape) {
      leaf.shape = shape;
      leaf.receive = leaf.receivers.get(shape) ?? this.#receiverOf(leaf.path, shape);
      leaf.receivers.set(shape, leaf.receive);
    }
    leaf.receive(value, unusedSource);
  }

  #leafAt(path: string): Leaf | undefined {
    if (!this.#leaves.has(path)) {
      const accepts = numericKey.test(path) ? undefined : this.#checkOf(path);
      const receivers = new Map<Shape, Receiver>();
      this.#leaves.set(
        path,
        accepts && { path, accepts, receivers, shape: undefined, receive: ignore },
      );
    }
    return this.#leaves.get(path);
  }
}
