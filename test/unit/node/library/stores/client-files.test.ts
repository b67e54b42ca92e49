import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

import { readClientFiles } from "../../../../../src/node/library/stores/client-files.js";
import { scratchDirectory } from "../../../../support/storage/scratch.js";

function keysIn(text: string | Buffer | undefined): unknown {
  const keysFile = join(scratchDirectory(), "hidden");
  if (text !== undefined) writeFileSync(keysFile, text);
  const options = { region: "a", isPathStyle: true, credentials: { keysFile } };
  return readClientFiles("default", options).keys;
}

const key = "hidden/+#=";
const profile = `[default]\naws_access_key_id = ID\naws_secret_access_key = ${key}\n`;

it.each([
  ["a profile with comments", `# aws_access_key_id = old\n${profile.replace("ID", "ID ; new")}`],
  ["UTF-16 from Windows", Buffer.from(`\ufeff${profile.replaceAll("\n", "\r\n")}`, "utf16le")],
  ["a shell script", `export AWS_ACCESS_KEY_ID="ID"\nexport AWS_SECRET_ACCESS_KEY='${key}'`],
  ["commands for cmd", `set "AWS_ACCESS_KEY_ID=ID"\r\nSET "AWS_SECRET_ACCESS_KEY=${key}"`],
  ["PowerShell", `$Env:AWS_ACCESS_KEY_ID="ID";\n$Env:AWS_SECRET_ACCESS_KEY = '${key}' ;`],
  [
    "shell commands with semicolons",
    `export AWS_ACCESS_KEY_ID=ID;\nexport AWS_SECRET_ACCESS_KEY=${key};`,
  ],
  ["lines of JSON", `  "AccessKeyId": "ID",\n  "SecretAccessKey": "${key}",`],
  ["text from a web page", `Access key:\u00a0“ID”\nSecret key: ${key}\u200b`],
  ["the CSV of the AWS console", `\ufeffAccess key ID,Secret access key\r\nID,${key}\r\n`],
  ["a spreadsheet", `sep=;\nUser;Access key ID;Secret access key\nme;"ID";"${key}"\n;;\n`],
  ["JSON", JSON.stringify({ AccessKey: { AccessKeyId: "ID", SecretAccessKey: key } })],
])("reads the keys for S3 from %s", (_, text) => {
  expect(keysIn(text)).toEqual({ accessKeyId: "ID", secretAccessKey: key });
});

it.each([
  ["ENOENT", undefined],
  ["needs the lines", key],
  ["keep one profile", profile + profile.replace("ID", "OTHER")],
  ["not valid JSON", `{"secretKey": ${key}}`],
  ["contains a space", profile.replace("/", " ")],
])("rejects a file of keys without quoting it: %s", (reason, text) => {
  expect(() => keysIn(text)).toThrow(new RegExp(`^(?!.*hidden).*s3.keys_file: .*${reason}`));
});
