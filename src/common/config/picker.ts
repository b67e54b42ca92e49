/**
 * Chooses the value of each setting for load.ts, checks the settings for TLS, roles and the audit
 * log, and collects problems and warnings. The priority is: flag, `QUIDDITCH_*` variable, variable
 * without this prefix (for existing Docker Compose files), configuration file, default.
 */
import { isDeepStrictEqual } from "node:util";

import type { FlagValues } from "./command-line.js";
import type { FileContent } from "./file.js";
import type {
  AuditSettings,
  ConfigWarning,
  EffectiveSetting,
  ListenerTls,
  MasterConfig,
  TlsMode,
} from "./model.js";
import {
  type AnySetting,
  type DefaultedSetting,
  labelOf,
  type Setting,
  textOf,
} from "./setting.js";
import type { Environment, Problem, RawValue } from "./values.js";
import { auditSettings, settings } from "./settings.js";
import { common, own } from "./tls-settings.js";
import type { AccessRole } from "../base/access-role.js";
import { hostPortText, isLoopback } from "../base/host-port.js";

export class Picker {
  readonly problems: Problem[];
  readonly warnings: ConfigWarning[] = [];
  /** The chosen value and the origin of each valid setting that was picked so far. */
  readonly effective: EffectiveSetting[] = [];
  readonly #flags: FlagValues;
  readonly #env: Environment;
  readonly #file: ReadonlyMap<string, RawValue>;

  constructor(flags: FlagValues, env: Environment, file: FileContent) {
    this.#flags = flags;
    this.#env = env;
    this.#file = file.values;
    this.problems = [...file.problems];
  }

  /**
   * Returns the value with the highest priority. Also validates an overridden value in the file, so
   * that an error in that value is found now, and not when the override is removed. Warns if a
   * variable overrides a different value in the file, because service units and images set
   * variables that users do not see.
   */
  pick<T>(setting: DefaultedSetting<T>): T;
  pick<T, F>(setting: Setting<T>, fallback: F): T | F;
  pick<T, F>(setting: Setting<T> & { readonly fallback?: T }, given?: F): T | F | undefined {
    const fallback = given ?? setting.fallback;
    const inFile = this.#fromFile(setting);
    const variable = this.#fromEnv(setting);
    const raw = this.#fromFlag(setting) ?? variable ?? inFile;
    if (raw === undefined) {
      this.#recordEffective(setting, textOf(setting, fallback as T | undefined), "default");
      return fallback;
    }
    const overridden = inFile === undefined || inFile === raw ? undefined : inFile;
    const overriddenValue = overridden && this.#parse(setting, overridden);
    const value = this.#parse(setting, raw);
    if (overridden && raw === variable && !isDeepStrictEqual(overriddenValue, value)) {
      const text = `${labelOf(setting)} has no effect: ${raw.origin} overrides it`;
      const { origin } = overridden;
      this.warnings.push({ event: "config-key-without-effect", origin, text });
    }
    if (value === undefined) return fallback;
    this.#recordEffective(setting, textOf(setting, value.value), raw.origin);
    return value.value;
  }

  #recordEffective(setting: AnySetting, text: string, origin: string): void {
    if (this.isWrong(setting)) return;
    this.effective.push({ key: labelOf(setting), value: text, origin });
  }

  /**
   * True if a recorded problem may affect this setting, in which case `pick` may have returned the
   * default instead of the configured value.
   */
  isWrong(setting: AnySetting): boolean {
    return this.problems.some(({ key }) => key === undefined || setting.keys.includes(key));
  }

  originOf(setting: AnySetting): string {
    const raw = this.#fromFlag(setting) ?? this.#fromEnv(setting) ?? this.#fromFile(setting);
    return raw?.origin ?? "default";
  }

  /** Records a problem of a setting at the origin of its value. */
  reject(setting: AnySetting, text: string): void {
    const key = labelOf(setting);
    this.problems.push({ origin: this.originOf(setting), text: `${key}: ${text}`, key });
  }

  #parse<T>(setting: Setting<T>, raw: RawValue): { readonly value: T } | undefined {
    const parsed = setting.parse(raw, this.#env);
    if (parsed.ok) return { value: parsed.value };
    const key = labelOf(setting);
    for (const { origin, text } of parsed.problems) {
      this.problems.push({ origin, text: `${key}: ${text}`, key });
    }
    return undefined;
  }

  #fromFlag(setting: AnySetting): RawValue | undefined {
    const value = setting.flag === undefined ? undefined : this.#flags.get(setting.flag);
    return value === undefined
      ? undefined
      : { kind: "scalar", value, origin: `--${setting.flag ?? ""}` };
  }

  #fromEnv(setting: AnySetting): RawValue | undefined {
    for (const variable of setting.env) {
      const value = this.#env[variable];
      if (value !== undefined && value !== "") return { kind: "scalar", value, origin: variable };
    }
    return undefined;
  }

  #fromFile(setting: AnySetting): RawValue | undefined {
    const present = setting.keys.map((key) => this.#file.get(key)).filter((v) => v !== undefined);
    const [first, ...others] = present;
    for (const other of others) {
      const differs =
        first?.kind !== "scalar" || other.kind !== "scalar" || first.value !== other.value;
      const text = `${setting.keys.join(" and ")} are one setting, and the file gives it two values`;
      if (differs && !this.problems.some((p) => p.origin === other.origin && p.text === text)) {
        this.problems.push({ origin: other.origin, text, key: labelOf(setting) });
      }
    }
    return first;
  }
}

/**
 * Combines the TLS settings of each port (`own`) with the general ones (`common`), and reports a
 * problem if a port with TLS has no path for its CA, certificate or key.
 */
export function pickTls(picker: Picker): MasterConfig["tls"] {
  const defaults: ListenerTls = {
    mode: picker.pick(common.mode),
    caFile: picker.pick(common.caFile, undefined),
    certFile: picker.pick(common.certFile, undefined),
    keyFile: picker.pick(common.keyFile, undefined),
    revokedFile: picker.pick(common.revokedFile, undefined),
  };
  const picked = {
    raft: pickListener("raft", defaults, picker),
    grpc: pickListener("grpc", defaults, picker),
    http: pickListener("http", defaults, picker),
  };
  const isTlsOff = Object.values(picked).every((listener) => listener.mode === "off");
  if (isTlsOff && defaults.certFile !== undefined) {
    const text =
      "the certificate is not used, because tls.mode is off. Set it to optional or required";
    const origin = picker.originOf(common.certFile);
    picker.warnings.push({ event: "config-key-without-effect", origin, text });
  }
  return picked;
}

function pickListener(
  name: keyof MasterConfig["tls"],
  defaults: ListenerTls,
  picker: Picker,
): ListenerTls {
  const ofPort = own[name];
  // Calls the picker only if the port has its own value, so that values inherited from `tls.*` do
  // not appear in `picker.effective`.
  const pick = <T, F>(setting: Setting<T>, fallback: F): T | F =>
    picker.originOf(setting) === "default" ? fallback : picker.pick(setting, fallback);
  const keyOf = (file: "caFile" | "certFile" | "keyFile" | "revokedFile"): string =>
    labelOf(picker.originOf(ofPort[file]) === "default" ? common[file] : ofPort[file]);
  const picked = {
    mode: pick(ofPort.mode, defaults.mode),
    caFile: pick(ofPort.caFile, defaults.caFile),
    certFile: pick(ofPort.certFile, defaults.certFile),
    keyFile: pick(ofPort.keyFile, defaults.keyFile),
    revokedFile: pick(ofPort.revokedFile, defaults.revokedFile),
  };
  if (picked.mode === "off") return picked;
  for (const file of ["caFile", "certFile", "keyFile"] as const) {
    if (picked[file] !== undefined || picker.isWrong(common[file])) continue;
    const [key = ""] = common[file].keys;
    const from = picker.originOf(ofPort.mode);
    const origin = from === "default" ? picker.originOf(common.mode) : from;
    const text = `${key} is missing, but is needed because tls.${name}.mode is "${picked.mode}"`;
    if (!picker.problems.some((problem) => problem.key === key)) {
      picker.problems.push({ origin, text, key });
    }
  }
  const keys = {
    ca: keyOf("caFile"),
    cert: keyOf("certFile"),
    key: keyOf("keyFile"),
    revoked: keyOf("revokedFile"),
  };
  return { ...picked, keys };
}

export function pickAudit(picker: Picker): AuditSettings {
  const { file, fileBytes, filesCount, required } = auditSettings;
  const picked = {
    file: picker.pick(file, undefined),
    fileBytesMax: picker.pick(fileBytes),
    filesCountMax: picker.pick(filesCount),
    isRequired: picker.pick(required),
  };
  if (picked.isRequired && picked.file === undefined && !picker.isWrong(file)) {
    const text = "audit.required: audit.file is missing";
    picker.problems.push({ origin: picker.originOf(required), text, key: "audit.file" });
  }
  return picked;
}

/**
 * Default roles of plain-text callers, by the TLS mode of the gRPC port. With the mode `required`,
 * the roles apply only to an HTTP port that still accepts plain text.
 */
const rolesDefault: Readonly<Record<TlsMode, readonly AccessRole[]>> = {
  off: ["admin"],
  optional: ["coordination", "node"],
  required: ["reader"],
};

export function pickPlainTextRoles(
  picker: Picker,
  { grpc }: MasterConfig["tls"],
): readonly AccessRole[] {
  const setting = settings.plainTextRoles;
  if (grpc.mode === "off" && picker.originOf(setting) === "default") return rolesDefault.off;
  const roles = picker.pick(setting, rolesDefault[grpc.mode]);
  if (grpc.mode !== "off" || picker.isWrong(setting)) return roles;
  const text =
    "this setting needs TLS, which masters use to authenticate each other, but " +
    'tls.grpc.mode is "off". Set tls.mode to "optional" or "required", or remove this setting';
  picker.reject(setting, text);
  return rolesDefault.off;
}

/** Returns the setting that lets clients without credentials use indices, with the value that ends this. */
export function openingSettingOf({ tls, plainTextRoles }: MasterConfig): string | undefined {
  if (tls.grpc.mode === "off") return "tls.mode: required";
  const isOpen = tls.grpc.mode !== "required" || tls.http.mode !== "required";
  const hasRole = plainTextRoles.some((role) => role !== "metrics");
  return isOpen && hasRole ? "security.plain_text_roles: []" : undefined;
}

export function unsecuredBindText({
  bindAddr,
  bindAddrExplicit,
  tls,
}: MasterConfig): string | undefined {
  if (!bindAddrExplicit || tls.grpc.mode !== "off") return undefined;
  if (isLoopback(hostPortText({ host: bindAddr, port: 0 }))) return undefined;
  return (
    "bind_addr: without TLS, every caller on the network has admin rights. To enable TLS, see " +
    "docs/security.md"
  );
}
