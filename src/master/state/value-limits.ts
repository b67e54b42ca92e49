/** The limits of limits.ts that depend on the feature version. */
import { limits } from "../../common/model/limits.js";
import { isEnabled } from "./versions.js";

/** Lower limits that apply before the feature `longValues`. */
export const shortValueLimits = {
  settingValueLengthMax: 8_192,
  aliasFilterLengthMax: 16_384,
} as const;

/** Lower limits that apply before the feature `manyAliases`. */
export const fewAliasLimits = {
  aliasesPerIndexCountMax: 256,
  aliasesLengthMax: 262_144,
  aliasActionsCountMax: 1_000,
} as const;

export function valueLimits(
  featureVersion: number,
): Readonly<Record<keyof typeof shortValueLimits, number>> {
  return isEnabled({ featureVersion }, "longValues") ? limits : shortValueLimits;
}

export function aliasLimits(
  featureVersion: number,
): Readonly<Record<keyof typeof fewAliasLimits, number>> {
  return isEnabled({ featureVersion }, "manyAliases") ? limits : fewAliasLimits;
}
