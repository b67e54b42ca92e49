/**
 * Roles of callers, tokens and certificates. `security/access/` defines what each role may do. The
 * role with the most permissions comes first.
 */
const roles = ["admin", "operator", "coordination", "node", "reader", "metrics"] as const;
export type AccessRole = (typeof roles)[number];
export const accessRoles: readonly AccessRole[] = roles;

/** Roles of tokens that may use only some indices. `reader` also exists without that limit. */
const limited = ["writer", "reader", "shipper"] as const;
export type LimitedRole = (typeof limited)[number];
export const limitedRoles: readonly LimitedRole[] = limited;

export type TokenRole = AccessRole | LimitedRole;
export const tokenRoles: readonly TokenRole[] = [...new Set([...roles, ...limited])];

export function limitedRoleOf(name: string): LimitedRole | undefined {
  return limitedRoles.find((role) => role === name);
}
