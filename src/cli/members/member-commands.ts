/** Defines the help and arguments of the `status`, `member` and `upgrade` commands. */
import { hostPortText } from "../../common/base/host-port.js";
import { durationMs, hostPort } from "../../common/config/values.js";
import { online, type Command, type CommandLine } from "../command-line/command.js";
import { timeoutMsMax, timeoutMsMin } from "../limits.js";

const peerPortDefault = 9300;
const waitingFlagTexts = { timeout: "maximum time for the command (10m; 10s with --no-wait)" };
const startingMaster = "If the new master does not respond yet, the command waits up to --timeout.";
const namedMember = "MEMBER is the name or the ID of a master in 'member list'.";

export const memberCommands: readonly Command[] = [
  online({
    group: "status",
    name: "",
    summary: "Show the health of the cluster and how to fix problems",
    details: [
      "Exits with status 0 if the cluster is green or yellow, with 10 if it is red or has no",
      "leader, and with 75 if no master responds. Yellow: all documents are available, but some",
      "replicas are missing or still being built. Red: some documents are unavailable.",
    ],
    run: async (_options, context) => (await import("./status.js")).showStatus(context),
  }),
  online({
    group: "member",
    name: "list",
    summary: "List the masters with their roles and log positions",
    details: [
      "Each position is the last one that the member reported to the leader. If there is no",
      "leader, the command exits with status 75 and shows the view of each member that responds.",
    ],
    run: async (_options, context) => (await import("./members.js")).listMembers(context),
  }),
  online({
    group: "member",
    name: "add",
    operands: ["ADDRESS"],
    flags: ["wait", "no-wait", "learner", "spare"],
    flagTexts: waitingFlagTexts,
    summary: "Add a master that was started with --join",
    details: [
      "ADDRESS is the Raft address of the new master, host:port (default port: 9300). The new",
      "member starts as a learner, without a vote. Unless you use --learner or --spare, it",
      "becomes a voter after it has caught up, even if you stop this command.",
      "",
      startingMaster,
    ],
    read: (line) => {
      const spare = line.has("spare");
      const learner = spare || line.has("learner");
      if (spare && line.has("learner")) {
        throw line.error("--spare and --learner cannot be used together: a learner never votes");
      }
      if (learner && line.has("wait")) {
        const name = spare ? "spare" : "learner";
        throw line.error(`--wait and --${name} cannot be used together: a ${name} has no vote`);
      }
      return {
        name: "add" as const,
        address: addressOf(line, 0),
        learner,
        ...(spare && { spare }),
        wait: shouldWait(line) && !learner,
      };
    },
    run: async (options, context) => (await import("./members.js")).changeMembers(options, context),
  }),
  online({
    group: "member",
    name: "promote",
    operands: ["MEMBER"],
    flags: ["wait", "no-wait"],
    flagTexts: waitingFlagTexts,
    summary: "Make a learner a voter after it has caught up",
    details: [namedMember],
    read: (line) => ({ name: "promote" as const, member: line.operand(0), wait: shouldWait(line) }),
    run: async (options, context) => (await import("./members.js")).changeMembers(options, context),
  }),
  online({
    group: "member",
    name: "remove",
    operands: ["MEMBER"],
    flags: ["yes"],
    summary: "Remove a member permanently",
    details: [
      namedMember,
      "The process of the removed master exits with status 79, and its ID cannot be used again.",
      "To bring the machine back, empty its data directory and add it as a new member. Fails if",
      "too few of the remaining voters are up.",
    ],
    read: (line) => ({ name: "remove" as const, member: line.operand(0) }),
    run: async (options, context) => (await import("./members.js")).changeMembers(options, context),
  }),
  online({
    group: "member",
    name: "replace",
    operands: ["MEMBER", "ADDRESS"],
    flags: ["wait", "no-wait", "yes"],
    flagTexts: waitingFlagTexts,
    summary: "Replace a member with a master started with --join",
    details: [
      namedMember,
      "ADDRESS is the Raft address of the new master, host:port (default port: 9300). The old",
      "member keeps its vote until the new one has caught up. Then the vote moves in one step.",
      "A master that has lost its disk, and has kept its name and address, needs no --join.",
      "",
      startingMaster,
    ],
    read: (line) => ({
      name: "replace" as const,
      member: line.operand(0),
      address: addressOf(line, 1),
      wait: shouldWait(line),
    }),
    run: async (options, context) => (await import("./members.js")).changeMembers(options, context),
  }),
  online({
    group: "member",
    name: "update",
    operands: ["MEMBER", "ADDRESS"],
    summary: "Record a new address for a member",
    details: [
      namedMember,
      "ADDRESS is its new Raft address, host:port (default port: 9300). The member must already",
      "respond there.",
    ],
    read: (line) => ({
      name: "update" as const,
      member: line.operand(0),
      address: addressOf(line, 1),
    }),
    run: async (options, context) => (await import("./members.js")).changeMembers(options, context),
  }),
  online({
    group: "member",
    name: "transfer",
    operands: ["[MEMBER]"],
    summary: "Make another voter the leader",
    details: [
      namedMember,
      "Without MEMBER, the voter with the most recent log becomes the leader.",
    ],
    read: (line) => ({ name: "transfer" as const, member: line.operands[0] }),
    run: async (options, context) => (await import("./members.js")).changeMembers(options, context),
  }),
  online({
    group: "upgrade",
    name: "check",
    operands: ["[MEMBER]"],
    flags: ["wait"],
    flagValues: { wait: "TIME" },
    flagTexts: {
      wait: "retry for at most this time, such as 10m (no retries)",
      timeout: "maximum time for each attempt (10s)",
    },
    summary: "Check if a master can be stopped for its upgrade",
    details: [
      namedMember,
      "Exits with status 0 if the master can be stopped now, and with 1 and the reason if not.",
      "Without MEMBER, it checks the next master to upgrade: followers first, the leader last.",
      "'-o name' lists the remaining masters in this order.",
    ],
    read: (line) => ({
      member: line.operands[0],
      waitMs: line.value("wait", durationMs(timeoutMsMin, timeoutMsMax)) ?? 0,
    }),
    run: async (options, context) => (await import("./upgrade.js")).checkUpgrade(options, context),
  }),
  online({
    group: "upgrade",
    name: "finish",
    flags: ["yes"],
    summary: "Enable the new features after an upgrade",
    details: [
      "Run this when all masters run the new release and you will not go back: older releases",
      "cannot read the data directories afterwards. Fails if a master is not connected or does",
      "not support the new features.",
    ],
    run: async (_options, context) => (await import("./upgrade.js")).finishUpgrade(context),
  }),
];

function addressOf(line: CommandLine, position: number): string {
  return hostPortText(line.parse("ADDRESS", line.operand(position), hostPort(peerPortDefault)));
}

function shouldWait(line: CommandLine): boolean {
  if (line.has("wait") && line.has("no-wait")) {
    throw line.error("--wait and --no-wait cannot be used together");
  }
  return !line.has("no-wait");
}
