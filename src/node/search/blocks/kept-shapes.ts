/**
 * V8 discards the compiled code for a class when a collection finds no instance of it. That happens
 * after each build, and the next one then runs at half the speed. One small instance prevents it.
 */
const kept = new Map<unknown, object>();

export function keepShapeOf(type: new (...given: never[]) => object, create: () => object): void {
  if (kept.has(type)) return;
  // A constructor can call this function.
  kept.set(type, {});
  kept.set(type, create());
}
