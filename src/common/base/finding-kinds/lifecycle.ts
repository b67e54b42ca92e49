/** The kinds of findings about the lifecycle policies of indices. */
import type { Section } from "./section.js";

export type LifecycleKind =
  "deletions_held" | "late_deletion" | "lifecycle_blocked" | "lifecycle_paused";

export const lifecycleKinds: Section<LifecycleKind> = {
  deletions_held: {
    severities: ["warning", "info"],
    cause:
      "The masters were restored, revived, or rebuilt from their data nodes, so a policy can have " +
      "an old retention. For three days, [no policy deletes](backup.md#held-deletions) an index " +
      "or a snapshot. The severity is `info` if no policy has a deletion.",
    remedy:
      "Check each policy that the finding names, and correct it. Then run " +
      "`quidditch-admin cluster confirm-deletions`.",
  },
  late_deletion: {
    severities: ["warning"],
    cause:
      "A [policy](lifecycle.md) will delete indices that are already overdue. This follows a " +
      "shorter retention, a policy that was added to old indices, a long wait, a jump of the " +
      "clock, or a restore of the masters. The message has the time of the deletion.",
    remedy:
      "If the deletion is intended, do nothing. Otherwise, run `quidditch-admin lifecycle stop` " +
      "before that time. Then correct the policy or the clock, and run " +
      "`quidditch-admin lifecycle start`.",
  },
  lifecycle_blocked: {
    severities: ["warning"],
    cause:
      "A step of a policy is due, but has been blocked for 15 minutes. Later steps wait too, so " +
      "disks can fill.",
    remedy: "Correct the cause in the message. The policy then continues automatically.",
  },
  lifecycle_paused: {
    severities: ["warning", "info"],
    cause:
      "An undeleted or restored index is paused, so that its policy does not delete it again. " +
      "The finding is a warning if the index is a write index, or if a " +
      "setting has stopped all policies.",
    remedy:
      "`quidditch-admin lifecycle retry INDEX` resumes the policy, and " +
      "`quidditch-admin lifecycle remove INDEX` detaches it. " +
      "`quidditch-admin lifecycle start` starts all policies again.",
  },
};
