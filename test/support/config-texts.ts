/**
 * Generates the tables of docs/configuration.md, and the sample files config/master.yml and
 * config/node.yml, from the definitions of the settings.
 */
import { format } from "prettier";

import { capitalized, wrapped } from "../../src/common/base/text.js";
import {
  defaultText,
  labelOf,
  type AnySetting,
  type Topic,
} from "../../src/common/config/setting.js";
import { keysWithoutEffect } from "../../src/common/config/load.js";
import { topics } from "../../src/common/config/settings.js";
import { allSettings as nodeSettings } from "../../src/node/server/config/node-config.js";
import { tableOf } from "./markdown.js";

/** Regenerates the tables in the text of docs/configuration.md. Throws if one is missing. */
export async function configurationPage(page: string): Promise<string> {
  const tables = new Map([
    ...topics.map((topic) => [topic.title, topicTable(topic)] as const),
    ["Other names", otherNamesTable()],
    ["Keys without effect", keysWithoutEffectTable()],
    ["Settings of a data node", tableOf(settingColumns, nodeSettings.map(settingCells))],
  ]);
  let result = page;
  for (const [title, table] of tables) {
    // Captures the heading and the lines without a leading `|` or `#`, then matches the old table.
    const pattern = new RegExp(`(\n## ${title}\n(?:(?!\\||#).*\n)*)(?:\\|.*\n)+`);
    if (!pattern.test(result)) throw new Error(`docs/configuration.md: no table under [${title}]`);
    result = result.replace(pattern, (_, before: string) => `${before}${table}\n`);
  }
  return format(result, { parser: "markdown", printWidth: 100 });
}

/** Keeps the first paragraph of config/master.yml, and generates the rest. */
export function masterSampleFile(oldText: string): string {
  const [head = ""] = oldText.split("\n\n", 1);
  return `${[head, ...topics.map(topicYaml)].join("\n\n")}\n`;
}

/** Keeps the first paragraph of config/node.yml, and generates the rest. */
export function nodeSampleFile(oldText: string): string {
  const [head = ""] = oldText.split("\n\n", 1);
  return `${[head, ...nodeSettings.map(settingYaml)].join("\n\n")}\n`;
}

const settingColumns = ["setting", "meaning", "takes", "default"];

function topicTable({ settings }: Topic): string {
  const rows = settings.map((one) => [...settingCells(one), one.isReloaded ? "reload" : "restart"]);
  return tableOf([...settingColumns, "changes with"], rows);
}

function settingCells(setting: AnySetting): readonly string[] {
  const { flag, env: envNames, parse: parser, without: defaultInWords } = setting;
  const mainEnvName = envNames[0] ?? "";
  const names = [labelOf(setting), ...(flag === undefined ? [] : [`--${flag}`]), mainEnvName];
  const defaultValue = defaultText(setting);
  return [
    names.map((name) => `\`${name}\``).join("<br>"),
    descriptionOf(setting),
    parser.allowed,
    defaultValue === undefined ? (defaultInWords ?? "-") : `\`${defaultValue}\``,
  ];
}

/** Lists the aliases of each setting: all its keys and environment variables except the first. */
function otherNamesTable(): string {
  const all = topics.flatMap(({ settings }) => settings);
  const rows = all.flatMap((setting) => {
    const others = [...setting.keys.slice(1), ...setting.env.slice(1)];
    if (others.length === 0) return [];
    return [[`\`${labelOf(setting)}\``, others.map((name) => `\`${name}\``).join(", ")]];
  });
  return tableOf(["setting", "other names"], rows);
}

function keysWithoutEffectTable(): string {
  const rows = keysWithoutEffect.map(([key, reason]) => [`\`${key}\``, reason]);
  return tableOf(["key", "why"], rows);
}

function topicYaml({ title, settings }: Topic): string {
  return [`# == ${title} ==`, ...settings.map(settingYaml)].join("\n\n");
}

/** Returns the description as a YAML comment, and then the setting, commented out. */
function settingYaml(setting: AnySetting): string {
  const { without: defaultInWords } = setting;
  const defaultNote =
    defaultInWords === "required" ? " Required." : ` Default: ${defaultInWords ?? ""}.`;
  const text = `${descriptionOf(setting)}${defaultInWords === undefined ? "" : defaultNote}`;
  const value = setting.example ?? defaultText(setting) ?? "";
  return `${yamlCommentOf(text)}\n#${labelOf(setting)}: ${value}`;
}

function descriptionOf({ help, more: details }: AnySetting): string {
  const first = `${capitalized(help)}.`;
  return details === undefined ? first : `${first} ${details}`;
}

function yamlCommentOf(text: string): string {
  const lines = wrapped(text.replaceAll("`", "").split(" "), 100 - "# ".length);
  return lines.map((line) => `# ${line}`).join("\n");
}
