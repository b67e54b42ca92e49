/** Finds the entry files of worker threads, both in the build and in the TypeScript sources. */

export interface ThreadProgram {
  readonly url: URL;
  readonly options: { readonly execArgv?: string[] };
}

/**
 * Returns the URL and the `Worker` options for the file `name`, in the same directory as the file
 * at `besideUrl`. If `besideUrl` is a TypeScript source, the thread also runs from its source.
 */
export function threadProgram(name: string, besideUrl: string): ThreadProgram {
  if (besideUrl.endsWith(".js")) {
    return { url: new URL(`./${name}.js`, besideUrl), options: {} };
  }
  const resolveJsImportsToTs = [
    'import { registerHooks } from "node:module";',
    "registerHooks({ resolve(name, context, next) {",
    "  try { return next(name, context); } catch (error) {",
    '    if (!name.startsWith(".")) throw error;',
    '    return next(name.replace(/\\.js$/, ".ts"), context);',
    "  } } });",
  ].join("\n");
  const hook = `data:text/javascript,${encodeURIComponent(resolveJsImportsToTs)}`;
  const url = new URL(`./${name}.ts`, besideUrl);
  return { url, options: { execArgv: ["--import", hook] } };
}
