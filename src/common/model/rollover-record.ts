/** The record that a rollover leaves in the previous write index of an alias. */
import { type Codec, natural, object, record, string } from "./codec.js";

export interface RolloverRecord {
  readonly atMs: number;
  /** Values of the conditions that were met, by name, such as `max_age`. */
  readonly metConditions: Readonly<Record<string, string>>;
}

export const rolloverRecordCodec: Codec<RolloverRecord> = object<RolloverRecord>({
  atMs: natural,
  metConditions: record(string),
});
