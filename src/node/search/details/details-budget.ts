/** Limits the time and the size of the details of all hits in one result. */
import { resultBytesMax } from "../limits.js";
import { invalidValue } from "../request-error.js";
import { stepsPerCheckCount } from "./limits.js";

/** Each method throws a RequestError after its limit. */
export class DetailsBudget {
  readonly #checkTime: () => void;
  #stepsCount = 0;
  #length = 0;

  constructor(checkTime: () => void) {
    this.#checkTime = checkTime;
  }

  step(): void {
    if (++this.#stepsCount % stepsPerCheckCount === 0) this.#checkTime();
  }

  /** Counts characters of the response. */
  spend(length: number): void {
    this.step();
    this.#length += length;
    if (this.#length <= resultBytesMax) return;
    throw invalidValue(
      `the fields and highlights have more than ${resultBytesMax} characters; ` +
        "request fewer hits or fewer fields",
    );
  }
}
