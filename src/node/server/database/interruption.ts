/** Lets the main thread end the running call of this thread early, to repeat it in another one. */

export class Interruption extends Error {}

let isRequested = (): boolean => false;

export function watchForInterruption(test: () => boolean): void {
  isRequested = test;
}

/** Only a call that has changed nothing may use it. @throws Interruption */
export function requireUninterrupted(): void {
  if (isRequested()) throw new Interruption("the call was interrupted");
}
