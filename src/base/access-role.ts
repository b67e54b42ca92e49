/** Roles of callers, tokens and certificates. `security/access/` defines what each role may do. */
export type AccessRole = "admin" | "operator" | "coordination" | "node" | "reader" | "metrics";

/** The role with the most permissions comes first. */
export const accessRoles: readonly AccessRole[] = [
  ...(["admin", "operator", "coordination", "node", "reader", "metrics"] as const),
];
