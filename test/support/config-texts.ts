/**
 * Generates the tables of docs/configuration.md, and the lines of config/master.yml and node.yml,
 * from the table of settings. The surrounding text is kept.
 */
import { format } from "prettier";

import { wrapped } from "../../src/base/text.js";
import { defaultText, labelOf, type AnySetting, type Topic } from "../../src/config/setting.js";
import { keysWithoutEffect } from "../../src/config/load.js";
import { topics } from "../../src/config/settings.js";
import { allSettings as nodeSettings } from "../../src/sqlite-node/config/node-config.js";

/** Regenerates the tables of the page. @throws if one of the headings has no table */
export async function configurationPage(page: string): Promise<string> {
  const tables = new Map([
    ...topics.map((topic) => [topic.title, topicTable(topic)] as const),
    ["Other names", otherNames()],
    ["Keys without effect", withoutEffect()],
    ["Settings of a data node", tableOf(settingColumns, nodeSettings.map(settingCells))],
  ]);
  let made = page;
  for (const [title, table] of tables) {
    const place = new RegExp(`(\n## ${title}\n(?:(?!\\||#).*\n)*)(?:\\|.*\n)+`);
    if (!place.test(made)) throw new Error(`docs/configuration.md: no table under [${title}]`);
    made = made.replace(place, (_, before: string) => `${before}${table}\n`);
  }
  return format(made, { parser: "markdown", printWidth: 100 });
}

/** Keeps the first paragraph of the file, and generates the rest. */
export function sampleFile(file: string): string {
  const [head = ""] = file.split("\n\n", 1);
  return `${[head, ...topics.map(topicLines)].join("\n\n")}\n`;
}

/** Keeps the first paragraph of config/node.yml, and generates the rest. */
export function nodeSampleFile(file: string): string {
  const [head = ""] = file.split("\n\n", 1);
  return `${[head, ...nodeSettings.map(settingLines)].join("\n\n")}\n`;
}

const settingColumns = ["setting", "meaning", "takes", "default"];

function topicTable({ settings }: Topic): string {
  const rows = settings.map((one) => [...settingCells(one), one.isReloaded ? "reload" : "restart"]);
  return tableOf([...settingColumns, "changes with"], rows);
}

function settingCells(setting: AnySetting): readonly string[] {
  const { flag, env, parse } = setting;
  const names = [labelOf(setting), ...(flag === undefined ? [] : [`--${flag}`]), env[0] ?? ""];
  const value = defaultText(setting);
  return [
    names.map((name) => `\`${name}\``).join("<br>"),
    sentences(setting),
    parse.allowed,
    value === undefined ? (setting.without ?? "-") : `\`${value}\``,
  ];
}

function otherNames(): string {
  const all = topics.flatMap(({ settings }) => settings);
  const rows = all.flatMap((setting) => {
    const others = [...setting.keys.slice(1), ...setting.env.slice(1)];
    if (others.length === 0) return [];
    return [[`\`${labelOf(setting)}\``, others.map((name) => `\`${name}\``).join(", ")]];
  });
  return tableOf(["setting", "other names"], rows);
}

function withoutEffect(): string {
  const rows = keysWithoutEffect.map(([key, reason]) => [`\`${key}\``, reason]);
  return tableOf(["key", "why"], rows);
}

function tableOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, head.map(() => "---"), ...rows];
  return lines.map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

function topicLines({ title, settings }: Topic): string {
  return [`# == ${title} ==`, ...settings.map(settingLines)].join("\n\n");
}

function settingLines(setting: AnySetting): string {
  const { without } = setting;
  const absence = without === "required" ? " Required." : ` Default: ${without ?? ""}.`;
  const text = `${sentences(setting)}${without === undefined ? "" : absence}`;
  const value = setting.example ?? defaultText(setting) ?? "";
  return `${commentOf(text)}\n#${labelOf(setting)}: ${value}`;
}

function sentences({ help, more }: AnySetting): string {
  const first = `${help.charAt(0).toUpperCase()}${help.slice(1)}.`;
  return more === undefined ? first : `${first} ${more}`;
}

function commentOf(text: string): string {
  const lines = wrapped(text.replaceAll("`", "").split(" "), 98);
  return lines.map((line) => `# ${line}`).join("\n");
}
