/**
 * Routes calls between data nodes, masters and document clients by address, over the simulated
 * network. An address without a running process refuses the call.
 */
import { status } from "@grpc/grpc-js";
import { assertDefined } from "../../src/common/base/assert.js";
import { CallError } from "../../src/node/library/call-error.js";
import type { NetworkCall, NodeNetwork } from "../support/devnode/node-network.js";
import type { EventLoop } from "./event-loop.js";
import type { SimNetwork } from "./network.js";

export interface Callee {
  readonly place: number;
  /** The serving process. Undefined while none runs. */
  readonly loop: () => EventLoop | undefined;
  readonly answer: (call: NetworkCall, from: number) => Promise<object>;
}

export class Routes {
  readonly #network: SimNetwork;
  readonly #callees = new Map<string, Callee>();

  constructor(network: SimNetwork) {
    this.#network = network;
  }

  /** Registers a server at an address. */
  add(address: string, callee: Callee): void {
    this.#callees.set(address, callee);
  }

  /** Returns the network as one process at a place sees it. */
  from(place: number, loop: EventLoop): NodeNetwork {
    const call = (one: NetworkCall): Promise<object> => this.call(place, loop, one);
    return { callMaster: call, callNode: call };
  }

  /**
   * Sends a request and its response. If either is lost, the promise never settles, so callers need
   * a deadline.
   */
  call(from: number, loop: EventLoop, call: NetworkCall): Promise<object> {
    const callee = assertDefined(this.#callees.get(call.to), `somebody has ${call.to}`);
    return new Promise((resolve, reject) => {
      const back = (settle: () => void): void => {
        this.#network.carry(callee.place, from, () => {
          loop.run(settle);
        });
      };
      const refuse = (thrown: unknown): void => {
        back(() => {
          reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
        });
      };
      this.#network.carry(from, callee.place, () => {
        const there = callee.loop();
        if (there === undefined) {
          refuse(new CallError(status.UNAVAILABLE, "connection refused"));
          return;
        }
        there.run(() => {
          callee.answer(call, from).then((answer) => {
            back(() => {
              resolve(answer);
            });
          }, refuse);
        });
      });
    });
  }
}
