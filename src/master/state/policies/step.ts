/** One step of an index in its lifecycle policy, as the log stores it. */
import { type IndexCreate, indexCommands } from "../commands/indices.js";
import { type Codec, natural, object, oneOf, string, union } from "../../../common/model/codec.js";
import { type SnapshotRef, snapshotRefCodec } from "../../../common/model/index-lifecycle.js";

/** Version of the state before the leader read the repository. */
interface Checked {
  readonly checkedVersion: number;
}

export type Step =
  /** Runs the next action, unless it is `snapshot` or `delete`. A `rollover` is only passed. */
  | { readonly kind: "action" }
  /** The step adds the aliases for `copy_alias`. */
  | { readonly kind: "rollover"; readonly create: IndexCreate }
  | { readonly kind: "transition"; readonly to: string }
  /** Announces a late deletion, at any position. */
  | { readonly kind: "announce" }
  /** Prepares the proof at the action `delete`. */
  | { readonly kind: "blockWrites" }
  /** Adds a job for the action `snapshot` or for the proof. Its ID is the UUID of the entry. */
  | (Checked & {
      readonly kind: "beginSnapshot";
      readonly repository: string;
      readonly name: string;
    })
  /** Completes the action `snapshot`. */
  | (Checked & { readonly kind: "snapshot"; readonly snapshot: SnapshotRef })
  | (Checked & { readonly kind: "prove"; readonly snapshot: SnapshotRef })
  | { readonly kind: "delete" };

export const stepCodec: Codec<Step> = union<Step, "kind">("kind", {
  action: { kind: oneOf("action") },
  rollover: {
    kind: oneOf("rollover"),
    create: object<IndexCreate>({
      kind: oneOf("index.create"),
      ...indexCommands["index.create"].codec,
    }),
  },
  transition: { kind: oneOf("transition"), to: string },
  announce: { kind: oneOf("announce") },
  blockWrites: { kind: oneOf("blockWrites") },
  beginSnapshot: {
    kind: oneOf("beginSnapshot"),
    repository: string,
    name: string,
    checkedVersion: natural,
  },
  snapshot: { kind: oneOf("snapshot"), snapshot: snapshotRefCodec, checkedVersion: natural },
  prove: { kind: oneOf("prove"), snapshot: snapshotRefCodec, checkedVersion: natural },
  delete: { kind: oneOf("delete") },
});
