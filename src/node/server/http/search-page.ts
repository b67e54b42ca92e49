/** Serves the files of the search page. They contain no data, so they need no role. */
import type { FastifyInstance } from "fastify";

import { PageFiles, pageName } from "../../../common/rest/page-files.js";

export function addSearchPage(app: FastifyInstance): void {
  const files = new PageFiles("search-page");
  // All addresses are relative, so that the page works below a path of a proxy.
  app.get("/_ui/", (request, reply) =>
    request.url.split("?")[0]?.endsWith("/") === true
      ? files.send(pageName, request, reply)
      : reply.redirect("_ui/"),
  );
  app.get<{ Params: { name: string } }>("/_ui/files/:name", (request, reply) =>
    files.send(request.params.name, request, reply),
  );
}
