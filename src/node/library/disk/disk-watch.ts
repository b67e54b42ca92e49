/**
 * Gives each call to the disk a deadline, which only progress extends.
 *
 * A call that hangs cannot be cancelled, and can still take effect. So its caller gets an error,
 * and all later calls for the same folder fail until that call has ended.
 */
import { status } from "@grpc/grpc-js";

import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { ended } from "../async.js";
import { CallError } from "../call-error.js";
import { diskCheckMs } from "../limits.js";

export class HangingDiskError extends CallError {
  constructor(stallMs: number) {
    const text = `the disk has not responded for ${stallMs / 1000} s; check it, and the kernel's log`;
    super(status.UNAVAILABLE, text);
  }
}

export interface DiskCall<Result> {
  /** The folder of a copy, or the data directory. */
  readonly folder: string;
  readonly start: () => Promise<Result>;
  /** Reports progress. Without it, the end of an earlier call counts as progress. */
  readonly isWorking?: (() => boolean) | undefined;
  /** Closes a result that arrives after the deadline. */
  readonly discard?: (result: Result) => Promise<void>;
}

interface Running extends Pick<DiskCall<unknown>, "folder" | "isWorking"> {
  readonly number: number;
  readonly abandon: () => void;
  /** Counts checks instead of time, so that a pause of the whole process is not a hang. */
  quietChecksCount: number;
}

export class DiskWatch {
  readonly #clock: Clock;
  readonly #stallMsMax: number;
  readonly #running = new Set<Running>();
  /** By folder: resolves when its abandoned calls have ended. */
  readonly #hanging = new Map<string, Promise<void>>();
  #timer: TimerHandle | undefined;
  #callsCount = 0;
  /** The lowest number of the calls that have ended since the last check. */
  #endedNumber = Infinity;

  constructor(clock: Clock, stallMsMax: number) {
    this.#clock = clock;
    this.#stallMsMax = stallMsMax;
  }

  /** @throws HangingDiskError, or the error of the call. */
  run<Result>(call: DiskCall<Result>): Promise<Result> {
    const { folder, isWorking, discard } = call;
    if (this.#hanging.has(folder)) return Promise.reject(new HangingDiskError(this.#stallMsMax));
    return new Promise((resolve, reject) => {
      const result = call.start();
      const abandon = (): void => {
        this.#block(folder, result.then(discard));
        reject(new HangingDiskError(this.#stallMsMax));
      };
      this.#callsCount += 1;
      const running = { folder, isWorking, abandon, number: this.#callsCount, quietChecksCount: 0 };
      this.#running.add(running);
      this.#scheduleCheck();
      const end = (): void => {
        this.#running.delete(running);
        this.#endedNumber = Math.min(this.#endedNumber, running.number);
      };
      result.then(resolve, reject).then(end, end);
    });
  }

  /** Like {@link run}. If the folder hangs, the call still runs after the hang. */
  close(call: DiskCall<void>): Promise<void> {
    const hang = this.#hanging.get(call.folder);
    if (hang !== undefined) this.#block(call.folder, hang.then(call.start));
    return this.run(call);
  }

  #block(folder: string, call: Promise<unknown>): void {
    const hang = Promise.all([this.#hanging.get(folder), ended(call)]).then(() => {
      if (this.#hanging.get(folder) === hang) this.#hanging.delete(folder);
    });
    this.#hanging.set(folder, hang);
  }

  #scheduleCheck(): void {
    this.#timer ??= this.#clock.after(diskCheckMs, () => {
      this.#timer = undefined;
      for (const call of this.#running) this.#check(call);
      this.#endedNumber = Infinity;
      if (this.#running.size > 0) this.#scheduleCheck();
    });
  }

  #check(call: Running): void {
    const hasProgress = call.isWorking?.() ?? this.#endedNumber < call.number;
    call.quietChecksCount = hasProgress ? 0 : call.quietChecksCount + 1;
    if (call.quietChecksCount * diskCheckMs <= this.#stallMsMax) return;
    this.#running.delete(call);
    call.abandon();
  }
}
