/**
 * Generates the scripts for `completion bash`, `zsh` and `fish` from the command definitions. The
 * scripts are static: they call no master and start no program.
 */
import { flagNames, flagOf, groupSummaries, type Command } from "./command.js";
import { commands, commandsOf, groups, namesOf } from "./commands.js";
import type { Shell } from "../context.js";

const program = "quidditch-admin";
const longFlags = flagNames.filter((name) => flagOf(name).value !== undefined);
/** A pattern for `case` in a shell. */
const flagsWithValue = ["-o", ...longFlags.map((name) => `--${name}`)].join("|");

export function completionScript(shell: Shell): string {
  return { bash: bashScript, zsh: zshScript, fish: fishScript }[shell]();
}

function flagsOf({ flags }: Command): string {
  return [...flags, "help"].map((name) => `--${name}`).join(" ");
}

/** The script collects the words before the cursor in `words`, without flags and their values. */
function bashScript(): string {
  const names = groups.map((group) => `    ${group}) choices='${namesOf(group).join(" ")}' ;;`);
  const flags = commands.map(
    (command) => `    '${command.group} ${command.name}') choices='${flagsOf(command)}' ;;`,
  );
  return [
    `# Completion of ${program} for bash: . <(${program} completion bash)`,
    "_quidditch_admin() {",
    "  local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} choices='' one",
    "  local -a words=()",
    "  local skip=",
    '  for one in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do',
    "    if [[ -n $skip ]]; then skip=; continue; fi",
    '    case "$one" in',
    `      ${flagsWithValue}) skip=1 ;;`,
    "      -*) ;;",
    '      *) words+=("$one") ;;',
    "    esac",
    "  done",
    "  COMPREPLY=()",
    "  # Values of flags can be files.",
    "  if [[ -n $skip && $before == -* ]]; then compopt -o default 2>/dev/null; return; fi",
    "  if [[ $word == -* ]]; then",
    '    case "${words[0]-} ${words[1]-}" in',
    ...flags.map((line) => `  ${line}`),
    "    esac",
    "  elif [[ ${#words[@]} -eq 0 ]]; then",
    `    choices='${groups.join(" ")}'`,
    "  elif [[ ${#words[@]} -eq 1 ]]; then",
    '    case "${words[0]}" in',
    ...names.map((line) => `  ${line}`),
    "    esac",
    "  else",
    "    compopt -o default 2>/dev/null",
    "  fi",
    '  mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$word")',
    "}",
    `complete -F _quidditch_admin ${program}`,
    "",
  ].join("\n");
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

function zshScript(): string {
  const choice = (word: string, summary: string): string =>
    quoted(`${word.replaceAll(":", "\\:")}:${summary}`);
  const names = groups.flatMap((group) => {
    const choices = commandsOf(group).filter(({ name }) => name !== "");
    const texts = choices.map(({ name, summary }) => choice(name, summary));
    return texts.length === 0 ? [] : [`    ${group}) choices=(${texts.join(" ")}) ;;`];
  });
  const flags = commands.map((command) => {
    const texts = [...command.flags, "help" as const].map((name) =>
      choice(`--${name}`, flagOf(name, command).text),
    );
    return `    ${quoted(`${command.group} ${command.name}`)}) choices=(${texts.join(" ")}) ;;`;
  });
  return [
    `#compdef ${program}`,
    `# Completion of ${program} for zsh: source <(${program} completion zsh)`,
    "_quidditch_admin() {",
    "  local -a choices plain",
    "  local one skip=",
    "  for one in ${words[2,CURRENT-1]}; do",
    "    if [[ -n $skip ]]; then skip=; continue; fi",
    "    case $one in",
    `      ${flagsWithValue}) skip=1 ;;`,
    "      -*) ;;",
    "      *) plain+=($one) ;;",
    "    esac",
    "  done",
    "  if [[ -n $skip ]]; then _files; return; fi",
    "  if [[ $PREFIX == -* ]]; then",
    '    case "$plain[1] $plain[2]" in',
    ...flags.map((line) => `  ${line}`),
    "    esac",
    "  elif (( $#plain == 0 )); then",
    `    choices=(${groups.map((group) => choice(group, groupSummaries[group])).join(" ")})`,
    "  elif (( $#plain == 1 )); then",
    "    case $plain[1] in",
    ...names.map((line) => `  ${line}`),
    "    esac",
    "  else",
    "    _files; return",
    "  fi",
    "  _describe command choices",
    "}",
    `compdef _quidditch_admin ${program}`,
    "",
  ].join("\n");
}

function fishScript(): string {
  const seen = "__fish_seen_subcommand_from";
  const line = (when: string, what: string, text: string): string =>
    `complete -c ${program} -n ${quoted(when)} ${what} -d ${quoted(text)}`;
  return [
    `# Completion of ${program} for fish: ${program} completion fish | source`,
    `complete -c ${program} -f`,
    ...groups.map((group) => line("__fish_use_subcommand", `-a ${group}`, groupSummaries[group])),
    ...commands.flatMap((command) => {
      const { group, name, summary } = command;
      const others = namesOf(group).join(" ");
      const named = name === "" ? `${seen} ${group}` : `${seen} ${group}; and ${seen} ${name}`;
      return [
        ...(name === ""
          ? []
          : [line(`${seen} ${group}; and not ${seen} ${others}`, `-a ${name}`, summary)]),
        ...command.flags.map((flag) => {
          const { value, text } = flagOf(flag, command);
          const what = `-l ${flag}${value === undefined ? "" : " -r"}`;
          return line(named, what, text);
        }),
      ];
    }),
    "",
  ].join("\n");
}
