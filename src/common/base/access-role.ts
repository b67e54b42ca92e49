/**
 * Roles of callers, tokens and certificates. `security/access/` defines what each role may do. The
 * role with the most permissions comes first.
 */
const roles = ["admin", "operator", "coordination", "node", "reader", "metrics"] as const;
export type AccessRole = (typeof roles)[number];
export const accessRoles: readonly AccessRole[] = roles;
