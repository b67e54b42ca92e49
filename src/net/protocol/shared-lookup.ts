/**
 * Resolves host names like the system, but only once at a time for each name. If no DNS server
 * responds, each lookup blocks one of a few threads for a long time. Repeated connection attempts
 * would fill the queue and delay all connections, even after the DNS server has recovered.
 */
import { lookup, type LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";

type Answer = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;

const waiting = new Map<string, Answer[]>();

export const sharedLookup: LookupFunction = (name, { all }, callback) => {
  const answer: Answer = (error, addresses) => {
    const [first] = addresses;
    if (all === true || first === undefined) callback(error, addresses);
    else callback(error, first.address, first.family);
  };
  const others = waiting.get(name);
  if (others !== undefined) {
    others.push(answer);
    return;
  }
  const answers = [answer];
  waiting.set(name, answers);
  lookup(name, { all: true }, (error, addresses) => {
    waiting.delete(name);
    for (const one of answers) one(error, error === null ? addresses : []);
  });
};
