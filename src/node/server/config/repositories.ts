/** The settings for snapshots: the allowed folders, and the clients for S3. */
import type { FileContent, KeyPatterns } from "../../../common/config/file.js";
import type { Picker } from "../../../common/config/picker.js";
import {
  type AnySetting,
  type DefaultedSetting,
  labelOf,
  type Setting,
} from "../../../common/config/setting.js";
import * as values from "../../../common/config/values.js";
import type { S3ClientOptions, StoreOptions } from "../../library/stores/store-options.js";
import { listText, named } from "./settings.js";

interface ClientSettings {
  readonly keysFile: Setting<string>;
  readonly findCredentials: DefaultedSetting<boolean>;
  readonly endpoint: Setting<string>;
  readonly region: DefaultedSetting<string>;
  readonly pathStyle: Setting<boolean>;
  readonly caFile: Setting<string>;
  readonly proxy: Setting<string>;
}

const absolutePath = values.scalar("an absolute path", (text) =>
  /^\/[^\0]*$/.test(text) ? text : undefined,
);

const region = values.scalar("a region such as eu-central-1", (text) =>
  /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i.test(text) ? text : undefined,
);

/** The error does not quote the value, because a URL can contain keys. */
const endpoint: values.Parser<string> = Object.assign(
  (raw: values.RawValue): values.Parsed<string> => {
    const parsed = values.serverUrl(raw);
    const text = "use a URL that begins with https:// or http://, without keys or a query";
    return parsed.ok ? parsed : { ok: false, problems: [{ origin: raw.origin, text }] };
  },
  { allowed: "a URL" },
);

const pathRepo: Setting<readonly string[]> = {
  ...named("path_repo", "DIR,..."),
  keys: ["path_repo", "path.repo"],
  parse: values.listOf(absolutePath, "a list of folders", 64),
  show: listText,
  without: "none",
  example: "[/mnt/quidditch-snapshots]",
  help: "folders that can contain snapshot repositories",
  more:
    "All data nodes must share them. With systemd, list each one except " +
    "`/mnt/quidditch-snapshots` in `ReadWritePaths=`.",
};

/** Only the client `default` has short keys, flags and variables. */
function clientSettings(client: string): ClientSettings {
  const names = (name: string, flagValue: string): ReturnType<typeof named> => {
    const key = `s3.client.${client}.${name}`;
    if (client !== "default") return { keys: [key], env: [] };
    const short = named(`s3.${name}`, flagValue, `s3-${name.replaceAll("_", "-")}`);
    return { ...short, keys: [...short.keys, key] };
  };
  return {
    keysFile: {
      ...names("keys_file", "FILE"),
      parse: values.path,
      without: "none",
      example: "/etc/quidditch/s3-keys",
      help: "file with the keys for snapshots in S3",
      more:
        "It has the lines `aws_access_key_id = ID` and `aws_secret_access_key = KEY`. New keys " +
        "need no restart. For further clients, replace `s3.` with `s3.client.NAME.`.",
    },
    findCredentials: {
      ...names("find_credentials", "BOOL"),
      parse: values.flag,
      fallback: false,
      help: "use the AWS role of the machine or pod instead of a file with keys",
      more: "The node then reads `AWS_*` variables and `~/.aws`, and calls metadata services.",
    },
    endpoint: {
      ...names("endpoint", "URL"),
      parse: endpoint,
      without: "Amazon S3",
      example: "https://s3.example.org",
      help: "address of the S3 server",
    },
    region: {
      ...names("region", "NAME"),
      parse: region,
      fallback: "us-east-1",
      help: "region of the buckets",
    },
    pathStyle: {
      ...names("path_style_access", "BOOL"),
      parse: values.flag,
      without: "true with an endpoint",
      example: "true",
      help: "put the bucket into the path instead of the host name",
    },
    caFile: {
      ...names("ca_file", "FILE"),
      parse: values.path,
      without: "public CAs",
      example: "/etc/quidditch/s3-ca.crt",
      help: "certificates of the accepted CAs for the S3 server",
    },
    proxy: {
      ...names("proxy", "URL"),
      parse: endpoint,
      without: "none",
      example: "http://proxy.example.org:3128",
      help: "HTTP proxy for the requests to the S3 server",
    },
  };
}

const defaultClient = Object.values<AnySetting>({ ...clientSettings("default") });
const clientKeys = defaultClient.map((setting) => labelOf(setting).slice("s3.".length));

export const repositorySettings: readonly AnySetting[] = [pathRepo, ...defaultClient];

export const clientPatterns: KeyPatterns = {
  section: /^s3\.client(\.[\w-]+)?$/,
  key: new RegExp(`^s3\\.client\\.([\\w-]+)\\.(?:${clientKeys.join("|")})$`),
};

export function pickRepositories(picker: Picker, file: FileContent): StoreOptions {
  const folders = picker.pick(pathRepo, undefined) ?? [];
  const inFile = [...file.values.keys()].flatMap((key) => clientPatterns.key.exec(key)?.[1] ?? []);
  const s3Clients = new Map<string, S3ClientOptions>();
  for (const name of new Set(["default", ...inFile])) {
    const client = pickClient(picker, clientSettings(name));
    if (client !== undefined) s3Clients.set(name, client);
  }
  return { folders, s3Clients };
}

/** Returns undefined for a client without credentials. */
function pickClient(picker: Picker, table: ClientSettings): S3ClientOptions | undefined {
  const keysFile = picker.pick(table.keysFile, undefined);
  const shouldSearch = picker.pick(table.findCredentials);
  const url = picker.pick(table.endpoint, undefined);
  const server = {
    endpoint: url,
    region: picker.pick(table.region),
    isPathStyle: picker.pick(table.pathStyle, url !== undefined),
    caFile: picker.pick(table.caFile, undefined),
    proxy: picker.pick(table.proxy, undefined),
  };
  const choice = `set either ${labelOf(table.keysFile)} or ${labelOf(table.findCredentials)}`;
  if (keysFile !== undefined) {
    if (shouldSearch) picker.reject(table.findCredentials, `${choice}, not both`);
    return { ...server, credentials: { keysFile } };
  }
  if (shouldSearch) return { ...server, credentials: "search" };
  if (url !== undefined && !picker.isWrong(table.keysFile)) {
    picker.reject(table.endpoint, `there are no keys for this server; ${choice}`);
  }
  return undefined;
}
