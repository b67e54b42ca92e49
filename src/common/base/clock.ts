/** Time and timers. */

export interface TimerHandle {
  /** Has no effect after the timer has fired. */
  cancel(): void;
}

/** Components use this instead of the system time, so that tests and the simulator control it. */
export interface Clock {
  /** Milliseconds since the Unix epoch. Can jump, so correctness never depends on it. */
  wallMs(): number;
  /** Milliseconds since an arbitrary start. Never decreases. */
  monotonicMs(): number;
  after(delayMs: number, callback: () => void): TimerHandle;
}
