/** Names the snapshots of lifecycle policies: `<base>-<time>-<random number>`. */
import { limits } from "./limits.js";
import type { IndexRef } from "./orders.js";

export function baseOfPattern(pattern: string, { name, uuid }: IndexRef): string {
  return pattern.replaceAll(/\{\{\s*ctx\.index(Uuid)?\s*\}\}/g, (variable) =>
    variable.includes("Uuid") ? uuid : name,
  );
}

export function baseOfName(name: string): string {
  return name.replace(/-[\d.]+-[\d:]+-[\da-f]{8}$/, "");
}

/** Returns a valid name for any base. The random part makes it unique without a listing. */
export function archiveName(base: string, nowMs: number, random: number): string {
  const allowed = base
    .toLowerCase()
    .replaceAll(/[\s\p{Cc}\p{Cs}\\/*?"<>|,#]/gu, "-")
    .replace(/^[_-]+/, "");
  const { read } = new TextEncoder().encodeInto(allowed, new Uint8Array(limits.nameBaseBytesMax));
  const time = new Date(nowMs).toISOString().slice(0, 19).replaceAll("-", ".").replace("T", "-");
  return `${allowed.slice(0, read) || "index"}-${time}-${random.toString(16).padStart(8, "0")}`;
}
