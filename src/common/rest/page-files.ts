/** The static files of a web page, and the headers that protect it in a browser. */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { FastifyReply, FastifyRequest } from "fastify";

/** The folder of the build, whether this module runs from src/ or from dist/. */
const built = fileURLToPath(new URL("../../../dist/", import.meta.url));

export const pageName = "index.html";

const types: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
};

/** The page only loads its own files, and only sends requests to this server. */
const contentSecurityPolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

export const protectiveHeaders: Readonly<Record<string, string>> = {
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-resource-policy": "same-origin",
};

/**
 * Serves the static files of the page from memory. The build compresses them, and adds a hash to
 * all names except `pageName`.
 */
export class PageFiles {
  readonly #folder: string;
  #files: Promise<ReadonlyMap<string, Buffer>> | undefined;

  constructor(page: "dashboard" | "search-page") {
    this.#folder = join(built, page);
  }

  async send(name: string, request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const { "accept-encoding": acceptEncoding = "" } = request.headers;
    this.#files ??= readAll(this.#folder).catch((thrown: unknown) => {
      this.#files = undefined;
      throw thrown;
    });
    const files = await this.#files;
    const plain = files.get(name);
    const type = types[name.split(".").at(-1) ?? ""];
    if (plain === undefined || type === undefined) {
      const error = `this page has no file [${name}]: load the page again`;
      return reply.code(404).send({ error, status: 404 });
    }
    const isPage = name === pageName;
    reply.headers({
      ...protectiveHeaders,
      "content-type": type,
      // The names of the other files change with their content.
      "cache-control": isPage ? "no-cache" : "public, max-age=31536000, immutable",
      vary: isPage ? "accept, accept-encoding" : "accept-encoding",
      ...(isPage && {
        "content-security-policy": contentSecurityPolicy,
        "cross-origin-opener-policy": "same-origin",
      }),
    });
    for (const [encoding, suffix] of encodingsByPreference) {
      const compressed = files.get(`${name}${suffix}`);
      if (compressed === undefined || !acceptEncoding.includes(encoding)) continue;
      return reply.header("content-encoding", encoding).send(compressed);
    }
    return reply.send(plain);
  }
}

const encodingsByPreference = [
  ["br", ".br"],
  ["gzip", ".gz"],
] as const;

async function readAll(folder: string): Promise<ReadonlyMap<string, Buffer>> {
  const names = await readdir(folder);
  const files = names.map(async (name) => [name, await readFile(join(folder, name))] as const);
  return new Map(await Promise.all(files));
}
