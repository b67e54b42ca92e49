import { describe, expect, it } from "vitest";

import { WhileLeading } from "../../../../src/common/base/while-leading.js";

interface Leader {
  readonly isSelf: boolean;
  readonly epoch: number;
}

class Leadership {
  readonly #listeners = new Set<(leader: Leader) => void>();
  #leader: Leader = { isSelf: false, epoch: 1 };

  leader(): Leader {
    return this.#leader;
  }

  onLeaderChange(listener: (leader: Leader) => void): { close(): void } {
    this.#listeners.add(listener);
    return { close: () => this.#listeners.delete(listener) };
  }

  set(isSelf: boolean, epoch: number): void {
    this.#leader = { isSelf, epoch };
    for (const listener of this.#listeners) listener(this.#leader);
  }
}

describe("a task that runs only on the leader", () => {
  it("is started once for each term in which this master leads", () => {
    const events: string[] = [];
    const leadership = new Leadership();
    const sessions = new WhileLeading(leadership, (epoch) => {
      events.push(`start ${String(epoch)}`);
      return { close: () => events.push(`close ${String(epoch)}`) };
    });
    expect(sessions.session).toBeUndefined();
    leadership.set(true, 2);
    leadership.set(true, 2);
    leadership.set(true, 3);
    leadership.set(false, 4);
    expect(sessions.session).toBeUndefined();
    leadership.set(true, 5);
    expect(sessions.session).toBeDefined();
    sessions.close();
    leadership.set(true, 6);
    const expected = ["start 2", "close 2", "start 3", "close 3", "start 5", "close 5"];
    expect(events).toEqual(expected);
  });

  it("is retried at the next leader change if it failed to start", () => {
    const leadership = new Leadership();
    leadership.set(true, 2);
    let canStart = false;
    const sessions = new WhileLeading(leadership, () =>
      canStart ? { close: () => undefined } : undefined,
    );
    expect(sessions.session).toBeUndefined();
    canStart = true;
    leadership.set(true, 2);
    expect(sessions.session).toBeDefined();
  });
});
