/**
 * Starts a new instance of a component (a session) each time this member becomes the leader, and
 * closes the session when the leadership ends.
 */

interface Leader {
  readonly isSelf: boolean;
  /** Changes each time the member becomes the leader. */
  readonly epoch: number;
}

interface Closable {
  close(): void;
}

interface Leadership {
  leader(): Leader;
  onLeaderChange(listener: (leader: Leader) => void): Closable;
}

export class WhileLeading<Session extends Closable> {
  readonly #start: (epoch: number) => Session | undefined;
  readonly #subscription: Closable;
  #running: { readonly epoch: number; readonly session: Session } | undefined;
  #isClosed = false;

  /** @param start Starts a session. If it returns undefined, the next leader change tries again. */
  constructor(leadership: Leadership, start: (epoch: number) => Session | undefined) {
    this.#start = start;
    this.#subscription = leadership.onLeaderChange((leader) => {
      this.#onLeaderChange(leader);
    });
    this.#onLeaderChange(leadership.leader());
  }

  get session(): Session | undefined {
    return this.#running?.session;
  }

  close(): void {
    this.#isClosed = true;
    this.#subscription.close();
    this.#end();
  }

  #onLeaderChange({ isSelf, epoch }: Leader): void {
    if (this.#isClosed || (isSelf && this.#running?.epoch === epoch)) return;
    this.#end();
    if (!isSelf) return;
    const session = this.#start(epoch);
    if (session !== undefined) this.#running = { epoch, session };
  }

  #end(): void {
    const running = this.#running;
    this.#running = undefined;
    running?.session.close();
  }
}
