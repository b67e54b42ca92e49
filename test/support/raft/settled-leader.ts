/** Creates a scripted leader whose followers have acknowledged all entries. */
import { ScriptedMember } from "./scripted-member.js";
import type { ScriptedMemberOptions } from "./scripted-member.js";

/** A leader whose first entry, at position 1, is committed. */
export function settledLeader(options: ScriptedMemberOptions = {}): ScriptedMember {
  const solo = ScriptedMember.leader(options);
  solo.acknowledgeAll();
  return solo;
}
