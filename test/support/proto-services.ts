/**
 * Reads the services of a .proto file with their comments, which the gRPC loader discards. This
 * parser supports only the layout of the files in proto/: one declaration on each line.
 */

export interface ProtoMethod {
  readonly name: string;
  readonly comment: string;
  readonly request: string;
  readonly response: string;
  /** True if the response is a stream. */
  readonly isStream: boolean;
}

export interface ProtoService {
  readonly name: string;
  readonly comment: string;
  readonly methods: readonly ProtoMethod[];
}

const servicePattern = /^((?:\/\/.*\n)*)service (\w+) \{$([^]*?)^\}/gm;
/** Matches any number of comment lines, and the line of code below them. */
const commentedLinePattern = /^((?: *\/\/.*\n)*) *([^\s/].*)$/gm;
const methodPattern = /^rpc (\w+)\((\w+)\) returns \((stream )?(\w+)\);$/;

/** Throws for an unsupported line in a service. */
export function protoServices(source: string): ProtoService[] {
  return [...source.matchAll(servicePattern)].map(([, comment = "", name = "", body = ""]) => ({
    name,
    comment: textOf(comment),
    methods: [...body.matchAll(commentedLinePattern)].map(methodOf),
  }));
}

function methodOf([, comment = "", line = ""]: readonly string[]): ProtoMethod {
  const [, name, request = "", stream, response = ""] = methodPattern.exec(line) ?? [];
  if (name === undefined) throw new Error(`unsupported line in a .proto file: ${line}`);
  return { name, comment: textOf(comment), request, response, isStream: stream !== undefined };
}

function textOf(comment: string): string {
  return comment.replace(/^ *\/\/ ?/gm, "").trim();
}
