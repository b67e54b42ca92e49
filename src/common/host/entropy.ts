/** Random values from the operating system: IDs, and the seed of the pseudo-random generator. */
import { randomBytes, randomInt, randomUUID } from "node:crypto";

import { createRandom, type Random } from "../base/random.js";

export function randomId(): number {
  return randomInt(1, 2 ** 48 - 1);
}

const uuidBytes = 16;
/** Random bytes are fetched in bulk, because a system call for each UUID would be slow. */
const poolBytes = 256 * uuidBytes;
let pool: Buffer = Buffer.alloc(0);

/** 22 characters of base64url with 128 random bits. */
export function randomShortUuid(): string {
  if (pool.length === 0) pool = randomBytes(poolBytes);
  const bytes = pool.subarray(0, uuidBytes);
  pool = pool.subarray(uuidBytes);
  return bytes.toString("base64url");
}

export function randomClusterUuid(): string {
  return randomUUID();
}

export function systemRandom(): Random {
  return createRandom(randomId());
}
