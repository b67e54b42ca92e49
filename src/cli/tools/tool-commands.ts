/**
 * Defines the help and arguments of `import`, `events`, `api`, `debug` and `completion` (`online`
 * commands call masters, `local` ones do not).
 */
import { exitCode } from "../../common/base/errors.js";
import type { HostPort } from "../../common/config/model.js";
import { durationMs, hostPort, logLevel } from "../../common/config/values.js";
import { local, online, type Command, type CommandLine } from "../command-line/command.js";
import type { Shell } from "../context.js";
import { logLevelMsDefault, logLevelMsMin, timeoutMsMax } from "../limits.js";
import { grpcPortDefault } from "../connection/connection.js";

const dataPortDefault = 9303;

function completion(name: Shell | "man", summary: string, detail: string): Command {
  return local({
    group: "completion",
    name,
    summary,
    details: [detail],
    run: async (_options, { terminal, scriptOf }) => {
      terminal.out(await scriptOf(name));
      return exitCode.clean;
    },
  });
}

function shellCompletion(shell: Shell, file: string): Command {
  const detail = `To install it for all users, write it to ${file}.`;
  return completion(shell, `Print the completion script for ${shell}`, detail);
}

export const toolCommands: readonly Command[] = [
  online({
    group: "import",
    name: "",
    flags: ["from", "node", "index", "dry-run"],
    flagValues: { from: "HOST:PORT" },
    flagTexts: {
      from: "address of the Go master, host:port (required; default port: 9301)",
      timeout: "maximum time for the command (1h)",
    },
    summary: "Import indices and data nodes from a running Go master (the older program)",
    details: [
      "The data nodes keep running with their documents, and nothing changes on the Go master. If",
      "the import is interrupted, run it again. Then connect the coordination nodes to the new",
      "masters, and stop the Go master. For all steps, see docs/go-master.md.",
    ],
    read: (line) => {
      const from = line.value("from", hostPort(grpcPortDefault));
      if (from === undefined) {
        throw line.error("--from is required: the address of the Go master");
      }
      return {
        from,
        addresses: nodeAddresses(line),
        indexNames: line.texts("index"),
        isDryRun: line.has("dry-run"),
      };
    },
    run: async (options, context) => (await import("./import.js")).importCluster(options, context),
  }),
  online({
    group: "events",
    name: "",
    flags: ["since", "follow"],
    // Each event is a separate JSON document, which `wide` and `name` cannot combine into one list.
    forms: ["table", "json", "yaml"],
    flagTexts: {
      timeout: "maximum time for the command (10s; no limit with --follow)",
      json: "print one JSON document per line",
      since: "show only changes after this version (default: the last 100 versions)",
    },
    summary: "Show changes to indices, shards, nodes and settings",
    details: [
      "Each line shows a version of the cluster state and its change. Masters keep up to 20,000",
      "versions. With --follow, the command continues if the leader changes. To see why a copy",
      "was moved, run 'shard moves'.",
    ],
    read: (line) => ({ since: line.count("since"), follow: line.has("follow") }),
    run: async (options, context) => (await import("./events.js")).showEvents(options, context),
  }),
  online({
    group: "api",
    name: "get",
    operands: ["PATH"],
    flagTexts: { endpoint: "HTTP address of a master; repeatable (127.0.0.1:9400)" },
    summary: "Send a GET request to the HTTP API of a master",
    details: [
      "PATH is a path such as /_cluster/health. If the response is an error, the command prints",
      "it and exits with status 1. Without --endpoint, it asks the masters at the gRPC addresses",
      "in QUIDDITCH_ADMIN_ENDPOINT for their HTTP ports. If that variable is not set, it uses",
      "127.0.0.1:9400.",
    ],
    hasJson: false,
    read: (line) => {
      const path = line.operand(0);
      if (/^\/[\x21-\x7e]*$/.test(path)) return path;
      throw line.error("PATH must begin with a slash, without spaces and special characters");
    },
    run: async (options, context) => (await import("./api.js")).getPath(options, context),
  }),
  online({
    group: "debug",
    name: "bundle",
    operands: ["[FILE]"],
    summary: "Save diagnostic data to a file",
    details: [
      "Writes members, nodes, indices, settings, moves and metrics as compressed JSON to FILE",
      "(default: quidditch-debug-TIME.json.gz). The file contains the names of machines and",
      "indices, but no secrets.",
    ],
    hasJson: false,
    read: (line) => line.operands[0],
    run: async (options, context) =>
      (await import("./debug.js")).writeDebugBundle(options, context),
  }),
  online({
    group: "debug",
    name: "log-level",
    operands: ["LEVEL"],
    flags: ["for"],
    flagTexts: {
      endpoint: "master to change; repeatable ($QUIDDITCH_ADMIN_ENDPOINT or this machine)",
    },
    summary: "Change the log level of masters for a limited time",
    details: [
      "LEVEL is debug, info, warn or error. The configured level applies again after the time in",
      "--for, or after 'systemctl reload quidditch-master'. Works without a leader.",
    ],
    read: (line) => ({
      level: line.parse("LEVEL", line.operand(0), logLevel),
      forMs: line.value("for", durationMs(logLevelMsMin, timeoutMsMax)) ?? logLevelMsDefault,
    }),
    run: async (options, context) => (await import("./debug.js")).setLogLevel(options, context),
  }),
  shellCompletion("bash", "/usr/share/bash-completion/completions/quidditch-admin"),
  shellCompletion("zsh", "/usr/share/zsh/vendor-completions/_quidditch-admin"),
  shellCompletion("fish", "/usr/share/fish/vendor_completions.d/quidditch-admin.fish"),
  completion(
    "man",
    "Print the manual page",
    "To read it, run: quidditch-admin completion man | man -l -",
  ),
];

function nodeAddresses(line: CommandLine): ReadonlyMap<string, HostPort> {
  const entries = line.texts("node").map((text) => {
    const [, nodeId, address] = /^([^=]+)=(.+)$/.exec(text) ?? [];
    if (nodeId === undefined || address === undefined) {
      throw line.error("--node takes a node ID and an address, such as data-1=10.0.0.5:9303");
    }
    return [nodeId, line.parse("--node", address, hostPort(dataPortDefault))] as const;
  });
  return new Map(entries);
}
