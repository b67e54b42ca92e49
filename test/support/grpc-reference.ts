/** Generates docs/grpc.md from the files in proto/ and from src/common/net/protocol/methods.ts. */
import { readFileSync } from "node:fs";

import { accessRoles } from "../../src/common/base/access-role.js";
import {
  isMethodName,
  methodFacts,
  type MethodFacts,
} from "../../src/common/net/protocol/methods.js";
import { isAllowed, plainCaller } from "../../src/common/security/access/callers.js";
import { markdownOf, tableOf, withGeneratedPart } from "./markdown.js";
import { protoServices, type ProtoMethod, type ProtoService } from "./proto-services.js";

const services = [
  "master.proto",
  "allocation.proto",
  "snapshots.proto",
  "lifecycle.proto",
  "admin.proto",
].flatMap((file) => {
  const source = readFileSync(new URL(`../../proto/${file}`, import.meta.url), "utf8");
  return protoServices(source).map((service) => ({ ...service, file }));
});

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
      ["service", "methods and messages"],
      services.map(({ name, file }) => [linkTo(name), `[${file}](../proto/${file})`]),
    ),
    ...services.flatMap(serviceBlocks),
  ]);
}

/** Returns Markdown headings, paragraphs and tables. */
function serviceBlocks({ name, comment, methods }: ProtoService): string[] {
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
    `Request: \`${request}\`. Response: ${isStream ? "a stream of " : ""}\`${response}\`.`,
    ...paragraphsOf(comment),
  ];
}

function paragraphsOf(comment: string): string[] {
  const paragraphs = comment === "" ? [] : comment.split("\n\n");
  return paragraphs.map((text) => markdownOf(text.replace(/\s+/g, " ")));
}

function linkTo(heading: string): string {
  return `[${heading}](#${heading.toLowerCase()})`;
}
