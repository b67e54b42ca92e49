/** Checks the settings of a repository. No error repeats a value, because it can be a secret. */
import { posix } from "node:path";

import { MasterError, throwIfRejected } from "../../../../common/base/errors.js";
import { ownValue } from "../../../../common/base/own-value.js";
import type { HandlerRequest } from "../../../../common/net/protocol/methods.js";
import type { RepositoryLocation } from "../../../../common/model/repository-location.js";
import { type RepositorySpec, encryptionOf } from "../../../../common/model/repository.js";
import {
  bytesOf,
  plainAmount,
  type SettingForm,
  switchForm,
  timeForm,
  wordForm,
} from "../../../../common/model/setting-values.js";
import {
  durationMsMax,
  keepDeletedMsMin,
  settingLengthMax,
  uploadIntervalMsMax,
  uploadIntervalMsMin,
} from "./limits.js";
import { nameProblem } from "./names.js";
import { ambiguousUnitProblem, isNewlyAmbiguous } from "../../../state/settings/ambiguous-times.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { upgradeNeeded } from "../../../state/versions.js";

type Request = Pick<HandlerRequest<"PutRepository">, "name" | "type" | "settings">;

const commonKeys = [
  "readonly",
  "max_snapshot_bytes_per_sec",
  "max_restore_bytes_per_sec",
  "keep_deleted_for",
  "upload_interval",
  "compress",
  "chunk_size",
];

const encryptionKeys = [
  "server_side_encryption",
  "server_side_encryption_type",
  "server_side_encryption_kms_key_id",
];

const keysByType: ReadonlyMap<string, readonly string[]> = new Map([
  ["fs", ["location", ...commonKeys]],
  ["s3", ["bucket", "base_path", "client", "storage_class", ...encryptionKeys, ...commonKeys]],
]);

/** Settings that OpenSearch accepts in a request, and their replacements on a data node. */
const nodeSettings: ReadonlyMap<string, string> = new Map([
  ["access_key", "s3.keys_file"],
  ["secret_key", "s3.keys_file"],
  ["session_token", "s3.keys_file"],
  ["endpoint", "s3.endpoint"],
  ["protocol", "s3.endpoint"],
  ["region", "s3.region"],
  ["path_style_access", "s3.path_style_access"],
  ["role_arn", "s3.find_credentials"],
  ["role_session_name", "s3.find_credentials"],
  ["identity_token_file", "s3.find_credentials"],
]);

function patternForm(pattern: RegExp, allowed: string): SettingForm<string> {
  return { allowed, parse: (text) => (pattern.test(text) ? text : undefined) };
}

const folderForm = patternForm(
  /^(?!\w+:\/\/)\P{Cc}+$/u,
  "a folder within [path_repo] of the data nodes",
);
const bucketForm = patternForm(/^[a-z\d][\w.-]{1,253}[a-z\d]$/i, "only the name of the bucket");
const clientForm = patternForm(/^[\w-]{1,64}$/, "the name of an S3 client of the data nodes");

/** Objects in the archive classes cannot be read at once. */
const storageClassForm = wordForm(
  "standard",
  "reduced_redundancy",
  "standard_ia",
  "onezone_ia",
  "intelligent_tiering",
);

const basePathForm: SettingForm<string> = {
  allowed: "a path of letters, digits and [._:=-] whose parts do not begin with a dot",
  parse: (text) => {
    const parts = text.split("/").filter((part) => part !== "");
    return parts.every((part) => /^(?!\.)[\w.:=-]+$/.test(part)) ? parts.join("/") : undefined;
  },
};

const sizeForm: SettingForm<number> = {
  allowed: "a size such as [40mb], or [0] for no limit",
  parse: (text) => (text === "0" || text === "-1" ? 0 : bytesOf(plainAmount(text))),
};

const keepForm: SettingForm<number> = {
  allowed: `a time of at least [${String(keepDeletedMsMin / 60_000)}m]`,
  parse: (text) => {
    const ms = timeForm(durationMsMax).parse(text) ?? 0;
    return ms >= keepDeletedMsMin ? ms : undefined;
  },
};

const intervalForm: SettingForm<number> = {
  allowed: `a time from [1s] to [${String(uploadIntervalMsMax / 60_000)}m]`,
  parse: (text) => {
    const ms = timeForm(uploadIntervalMsMax).parse(text) ?? 0;
    return ms >= uploadIntervalMsMin ? ms : undefined;
  },
};

/** @throws MasterError */
export function requestedRepository(
  request: Request,
  state: ClusterState,
): {
  readonly spec: RepositorySpec;
  readonly warnings: string[];
} {
  const { name, settings } = request;
  const problem = nameProblem(name);
  if (problem !== undefined) {
    throw new MasterError("repository_failed", `the name of a repository ${problem}`);
  }
  requireKnownKeys(request);
  const keepKey = "keep_deleted_for";
  if (isNewlyAmbiguous(settings[keepKey], state.repositories.get(name)?.settings[keepKey]))
    throw new MasterError(
      "invalid_argument",
      `[${name}] setting [${keepKey}] ${ambiguousUnitProblem}`,
    );
  checkUploads(request, state);
  const spec = {
    name,
    location: locationOf(request),
    isReadOnly: read(request, "readonly", switchForm) ?? false,
    snapshotBytesPerSecondMax:
      read(request, "max_snapshot_bytes_per_sec", sizeForm) ?? 40 * 2 ** 20,
    restoreBytesPerSecondMax: read(request, "max_restore_bytes_per_sec", sizeForm) ?? 0,
    keepDeletedMs: read(request, "keep_deleted_for", keepForm) ?? keepDeletedMsMin,
    settings,
  };
  const warnings: string[] = [];
  if (read(request, "compress", switchForm) !== undefined) {
    warnings.push("[compress] has no effect: all objects are compressed");
  }
  if (read(request, "chunk_size", sizeForm) !== undefined) {
    warnings.push("[chunk_size] has no effect: the data nodes choose the size of objects");
  }
  return { spec, warnings };
}

/** The state keeps these settings only as text, which older masters would ignore. */
function checkUploads(request: Request, state: ClusterState): void {
  read(request, "upload_interval", intervalForm);
  read(request, "server_side_encryption", switchForm);
  read(request, "server_side_encryption_type", wordForm("aes256", "aws:kms", "bucket_default"));
  read(
    request,
    "server_side_encryption_kms_key_id",
    patternForm(/^[!-~]+$/, "the ID or ARN of a key"),
  );
  const { encryption, kmsKeyId } = encryptionOf(request.settings);
  if (kmsKeyId !== undefined && encryption !== "aws:kms") {
    const text = `[${request.name}] a KMS key needs [server_side_encryption_type]; set it to [aws:kms]`;
    throw new MasterError("repository_failed", text);
  }
  const key = ["upload_interval", ...encryptionKeys].find((one) => request.settings[one]);
  if (key !== undefined) throwIfRejected(upgradeNeeded(state, "repositoryIds", `setting [${key}]`));
}

function requireKnownKeys({ name, type, settings }: Request): void {
  const known = keysByType.get(type);
  if (known === undefined) {
    const text = `[${name}] repository type [${firstWord(type)}] does not exist; use [fs] or [s3]`;
    throw new MasterError("repository_failed", text);
  }
  const key = Object.keys(settings).find((one) => !known.includes(one));
  if (key === undefined) return;
  const replacement = nodeSettings.get(key.slice(key.lastIndexOf(".") + 1));
  const reason =
    replacement === undefined
      ? `is not supported for the type [${type}]; use [${known.join(", ")}]`
      : `is not accepted in a request; configure each data node with [${replacement}]`;
  throw new MasterError("invalid_argument", `[${name}] setting [${firstWord(key)}] ${reason}`);
}

/** A mistyped name can contain a value, as in `secret_key=...`. */
function firstWord(text: string): string {
  return /^[\w.-]{0,64}/.exec(text)?.[0] ?? "";
}

function locationOf(request: Request): RepositoryLocation {
  if (request.type === "fs") {
    const path = posix.normalize(readRequired(request, "location", folderForm));
    return { type: "fs", path: path.replace(/(?<=.)\/$/, "") };
  }
  return {
    type: "s3",
    client: read(request, "client", clientForm) ?? "default",
    bucket: readRequired(request, "bucket", bucketForm),
    basePath: read(request, "base_path", basePathForm) ?? "",
    storageClass: read(request, "storage_class", storageClassForm)?.toUpperCase(),
  };
}

function read<T>({ name, settings }: Request, key: string, form: SettingForm<T>): T | undefined {
  const given = ownValue(settings, key) ?? "";
  if (given === "") return undefined;
  const normalized = form.isCaseless === true ? given.toLowerCase() : given;
  const value = given.length > settingLengthMax ? undefined : form.parse(normalized);
  if (value !== undefined) return value;
  const text = `[${name}] setting [${key}] is invalid; use ${form.allowed}`;
  throw new MasterError("repository_failed", text);
}

function readRequired(request: Request, key: string, form: SettingForm<string>): string {
  const value = read(request, key, form);
  if (value !== undefined) return value;
  const text = `[${request.name}] missing ${key}; set it to ${form.allowed}`;
  throw new MasterError("repository_failed", text);
}
