/**
 * Resolves host names with the system's resolver. Concurrent lookups of a name share one query. If
 * no DNS server responds, each lookup blocks one of a few threads for a long time. Without sharing,
 * repeated connection attempts would fill the queue of these threads and delay all connections,
 * even after the DNS server has recovered.
 */
import { lookup, type LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";

type LookupCallback = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;

const callbacksByName = new Map<string, LookupCallback[]>();

export const sharedLookup: LookupFunction = (name, { all }, callback) => {
  const onResult: LookupCallback = (error, addresses) => {
    const [first] = addresses;
    if (all === true || first === undefined) callback(error, addresses);
    else callback(error, first.address, first.family);
  };
  const others = callbacksByName.get(name);
  if (others !== undefined) {
    others.push(onResult);
    return;
  }
  const callbacks = [onResult];
  callbacksByName.set(name, callbacks);
  lookup(name, { all: true }, (error, addresses) => {
    callbacksByName.delete(name);
    for (const one of callbacks) one(error, error === null ? addresses : []);
  });
};
