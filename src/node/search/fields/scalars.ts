/** The JSON values that a field can have. */
import { ExactNumber } from "../../../common/base/exact-number.js";

export type Scalar = string | number | boolean | ExactNumber;

export function isScalar(value: unknown): value is Scalar {
  return typeof value === "object" ? value instanceof ExactNumber : value !== undefined;
}
