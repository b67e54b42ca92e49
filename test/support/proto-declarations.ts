/**
 * Reads the declarations of a .proto file with their comments, which the gRPC loader discards. This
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

/** A field of a message, or a value of an enum. */
export interface ProtoField {
  readonly name: string;
  readonly comment: string;
  readonly number: number;
  /** Type as written, with `optional` or `repeated`. Empty for a value of an enum. */
  readonly type: string;
  /** Name of the enclosing `oneof`, or empty. */
  readonly oneof: string;
}

export interface ProtoDeclaration {
  readonly kind: "service" | "message" | "enum";
  /** Name within the package, such as `IndexMetadata.IndexState`. */
  readonly name: string;
  readonly comment: string;
  readonly methods: ProtoMethod[];
  readonly fields: ProtoField[];
}

/** Matches any number of comment lines, and the line of code below them. */
const commentedLinePattern = /^((?: *\/\/.*\n)*) *([^\s/].*)$/gm;
/** Matches the first line of a block. Group 3 is the `}` of an empty one: `message Empty {}`. */
const blockPattern = /^(service|message|enum) (\w+) \{(\})?$/;
const oneofPattern = /^oneof (\w+) \{$/;
const methodPattern = /^rpc (\w+)\((\w+)\) returns \((stream )?(\w+)\);$/;
/** Matches `TYPE NAME = NUMBER;`. A value of an enum has no type. */
const fieldPattern = /^(?:(.+) )?(\w+) = (\d+);$/;

/** Returns all services, messages and enums, even nested ones. Throws for an unsupported line. */
export function protoDeclarations(source: string): ProtoDeclaration[] {
  const declarations: ProtoDeclaration[] = [];
  const openBlocks: ProtoDeclaration[] = [];
  let openOneof = ""; // Name of the enclosing `oneof`, or empty.
  for (const { line, comment } of commentedLinesOf(source)) {
    const parent = openBlocks.at(-1);
    const [, kind, name = "", emptyBlockEnd] = blockPattern.exec(line) ?? [];
    if (kind === "service" || kind === "message" || kind === "enum") {
      const path = parent === undefined ? name : `${parent.name}.${name}`;
      const declaration: ProtoDeclaration = { kind, name: path, comment, methods: [], fields: [] };
      declarations.push(declaration);
      if (emptyBlockEnd === undefined) openBlocks.push(declaration);
    } else if (line === "}") {
      if (openOneof === "") openBlocks.pop(); // Otherwise, the brace ends the `oneof`.
      openOneof = "";
    } else if (oneofPattern.test(line)) {
      openOneof = line.replace(oneofPattern, "$1");
    } else if (parent?.kind === "service") {
      parent.methods.push(methodOf(line, comment));
    } else {
      if (parent === undefined) throw unsupportedLineError(line);
      parent.fields.push({ ...fieldOf(line), comment, oneof: openOneof });
    }
  }
  return declarations;
}

/** Returns each line of code with the comment above it. Omits `syntax`, `import` and the like. */
function commentedLinesOf(source: string): { readonly line: string; readonly comment: string }[] {
  return [...source.matchAll(commentedLinePattern)]
    .map(([, comment = "", line = ""]) => ({
      line,
      comment: comment.replace(/^ *\/\/ ?/gm, "").trim(),
    }))
    .filter(({ line }) => !/^(syntax|package|import|option) /.test(line));
}

function methodOf(line: string, comment: string): ProtoMethod {
  const [, name, request = "", stream, response = ""] = methodPattern.exec(line) ?? [];
  if (name === undefined) throw unsupportedLineError(line);
  return { name, comment, request, response, isStream: stream !== undefined };
}

function fieldOf(line: string): Pick<ProtoField, "name" | "type" | "number"> {
  const [, type = "", name, number] = fieldPattern.exec(line) ?? [];
  if (name === undefined) throw unsupportedLineError(line);
  return { name, type, number: Number(number) };
}

function unsupportedLineError(line: string): Error {
  return new Error(`unsupported line in a .proto file: ${line}`);
}
