/** Generates docs/grpc.md from the files in proto/ and from src/net/protocol/methods.ts. */
import { readFileSync } from "node:fs";

import { accessRoles } from "../../src/base/access-role.js";
import { isMethodName, methodFacts, type MethodFacts } from "../../src/net/protocol/methods.js";
import { isAllowed, plainCaller } from "../../src/security/access/callers.js";
import { markdownOf, tableOf, withGeneratedPart } from "./markdown.js";
import {
  protoDeclarations,
  type ProtoDeclaration,
  type ProtoField,
  type ProtoMethod,
} from "./proto-declarations.js";

const declarations = [
  "master.proto",
  "allocation.proto",
  "snapshots.proto",
  "lifecycle.proto",
  "admin.proto",
].flatMap((file) => {
  const source = readFileSync(new URL(`../../proto/${file}`, import.meta.url), "utf8");
  return protoDeclarations(source).map((declaration) => ({ ...declaration, file }));
});
const services = declarations.filter(({ kind }) => kind === "service");
const messagesAndEnums = declarations
  .filter(({ kind }) => kind !== "service")
  .sort((a, b) => a.name.localeCompare(b.name, "en"));
const typeNames = new Set(messagesAndEnums.map(({ name }) => name));

/** Texts of the column "repeated by": the senders that retry a call whose outcome is unknown. */
const retryTexts: Readonly<Record<MethodFacts["retry"], string>> = {
  always: "client, master",
  "by-client": "client",
  "by-master": "master",
  never: "neither",
};

/** Regenerates the text of the page from the heading "Services" on. Throws if it is missing. */
export async function grpcReference(page: string): Promise<string> {
  return withGeneratedPart(page, [
    "## Services",
    tableOf(
      ["service", "definition"],
      services.map(({ name, file }) => [linkTo(name), `[${file}](../proto/${file})`]),
    ),
    ...services.flatMap(serviceBlocks),
    "## Messages and enums",
    ...messagesAndEnums.flatMap(typeBlocks),
  ]);
}

/** Like the other `…Blocks` functions, returns Markdown headings, paragraphs and tables. */
function serviceBlocks({ name, comment, methods }: ProtoDeclaration): string[] {
  return [
    `## ${name}`,
    ...paragraphsOf(comment),
    tableOf(["method", "roles", "runs on", "repeated by", "audit"], methods.map(methodRow)),
    ...methods.flatMap(methodBlocks),
  ];
}

function methodRow({ name }: ProtoMethod): string[] {
  if (!isMethodName(name)) throw new Error(`methodFacts has no entry for ${name}`);
  const { permission, runsOn, retry, audit } = methodFacts[name];
  // Lists each role that alone is enough to call the method.
  const roles = accessRoles.filter((role) => isAllowed(plainCaller([role]), permission));
  return [linkTo(name), roles.join(", "), runsOn, retryTexts[retry], audit];
}

function methodBlocks({ name, comment, request, response, isStream }: ProtoMethod): string[] {
  return [
    `### ${name}`,
    `Request: ${linkTo(request)}. Response: ${isStream ? "a stream of " : ""}${linkTo(response)}.`,
    ...paragraphsOf(comment),
  ];
}

function typeBlocks({ kind, name, comment, fields }: ProtoDeclaration): string[] {
  const isEnum = kind === "enum";
  const header = isEnum ? ["value", "number", "meaning"] : ["field", "number", "type", "meaning"];
  const rows = fields.map((field) => [
    `\`${field.name}\``,
    String(field.number),
    ...(isEnum ? [] : [typeText(field, name)]),
    paragraphsOf(field.comment).join("<br>"),
  ]);
  return [
    `### ${name}`,
    ...paragraphsOf(comment),
    rows.length === 0 ? "No fields." : tableOf(header, rows),
  ];
}

/** Links the type names in a field's type. Prefers types nested in `messageName`. */
function typeText({ type, oneof }: ProtoField, messageName: string): string {
  const text = markdownOf(type).replace(/[\w.]+/g, (word) => {
    const name = [`${messageName}.${word}`, word].find((candidate) => typeNames.has(candidate));
    return name === undefined ? word : linkTo(name);
  });
  return oneof === "" ? text : `${text} (oneof \`${oneof}\`)`;
}

function paragraphsOf(comment: string): string[] {
  const paragraphs = comment === "" ? [] : comment.split("\n\n");
  return paragraphs.map((text) => markdownOf(text.replace(/\s+/g, " ")));
}

function linkTo(heading: string): string {
  return `[${heading}](#${heading.toLowerCase().replaceAll(".", "")})`;
}
