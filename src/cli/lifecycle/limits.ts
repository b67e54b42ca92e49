/** Limits and defaults of the `stream` and `lifecycle` commands. */

export const ageMsMin = 1_000;
export const ageMsMax: number = 36_500 * 86_400_000;
/** A smaller size is probably a number whose unit is missing. */
export const rolloverBytesMin: number = 1024 ** 2;
export const rolloverBytesMax: number = 1024 ** 4;
export const policyLevelsMax = 32;

export const rolloverDefault = "1d";
