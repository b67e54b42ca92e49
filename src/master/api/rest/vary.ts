/** The header `Vary`, which a cache needs to keep different forms of a response apart. */
import type { FastifyReply } from "fastify";

/** Adds the name of a request header on which the response depends. */
export function addVary(reply: FastifyReply, name: string): void {
  const earlier = reply.getHeader("vary");
  reply.header("vary", earlier === undefined ? name : `${String(earlier)}, ${name}`);
}
