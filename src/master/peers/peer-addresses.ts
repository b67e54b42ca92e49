/**
 * Possible addresses of a peer, which its link tries in turn. A member rejects a hello that is
 * meant for another member, so a wrong address costs only time. But an attempt at the address of a
 * deleted pod ends only by its timeout, so only the newest address from each source is kept.
 */
export class PeerAddresses {
  /** Address in the applied membership. */
  #recorded: string;
  #found = "";
  /** Address that the peer has named in its last hello. */
  #reported = "";
  /** IP address of the last connection to the peer, which also works if DNS fails. */
  #reached = "";
  /** IP address from which the last hello came. */
  #seen = "";
  #current: string;

  constructor(recorded: string) {
    this.#recorded = recorded;
    this.#current = recorded;
  }

  get current(): string {
    return this.#current;
  }

  get recorded(): string {
    return this.#recorded;
  }

  get isLast(): boolean {
    return this.#current === this.#all().at(-1);
  }

  record(address: string): void {
    this.#recorded = address;
  }

  /** Returns true if the hello came from another IP address than the peer had before. */
  noteHello(seen: string, reported: string): boolean {
    const before = this.#seen === "" ? this.#reached : this.#seen;
    this.#seen = seen;
    this.#reported = reported;
    return seen !== "" && before !== "" && seen !== before;
  }

  /** Call it when the current address has led to the peer, with the IP address of the connection. */
  noteReached(address: string): void {
    if (this.#found !== this.#current) this.#found = "";
    if (this.#seen === this.#reached) this.#seen = address;
    this.#reached = address;
  }

  turn(): void {
    const all = this.#all();
    this.#current = all[all.indexOf(this.#current) + 1] ?? this.#recorded;
  }

  turnTo(address: string): void {
    if (!this.#all().includes(address)) this.#found = address;
    this.#current = address;
  }

  #all(): readonly string[] {
    const all = [this.#recorded, this.#found, this.#reported, this.#reached, this.#seen];
    return [...new Set(all)].filter((address) => address !== "");
  }
}
