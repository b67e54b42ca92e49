/** The TLS settings: `common` applies to all ports, and `own` overrides it for a single port. */
import type { MasterConfig, TlsMode } from "./model.js";
import type { DefaultedSetting, Setting } from "./setting.js";
import { oneOf, path } from "./values.js";

interface TlsSettings {
  readonly mode: DefaultedSetting<TlsMode>;
  readonly caFile: Setting<string>;
  readonly certFile: Setting<string>;
  readonly keyFile: Setting<string>;
  readonly revokedFile: Setting<string>;
}

function settingsWithPrefix(group: string): TlsSettings {
  const named = (name: string): Pick<Setting<unknown>, "keys" | "env"> => ({
    keys: [`${group}.${name}`],
    env: [`QUIDDITCH_${group}_${name}`.toUpperCase().replaceAll(".", "_")],
  });
  const folder = "/etc/quidditch/tls";
  const file = (name: string, example: string, help: string): Setting<string> => ({
    ...named(name),
    parse: path,
    example: `${folder}/${example}`,
    help,
  });
  return {
    mode: {
      ...named("mode"),
      parse: oneOf("off", "optional", "required"),
      fallback: "off",
      help: "encryption of connections; `optional` also accepts plain text",
      more:
        "`tls.raft`, `tls.grpc` and `tls.http` have the same keys for a single port, such as " +
        "`tls.grpc.mode`. Their defaults are the values in `tls`.",
    },
    caFile: file("ca_file", "ca.crt", "certificates of the accepted CAs"),
    certFile: file("cert_file", "tls.crt", "certificate of this master"),
    keyFile: file("key_file", "tls.key", "private key of this certificate"),
    revokedFile: file("revoked_file", "revoked.txt", "serial numbers of revoked certificates"),
  };
}

export const common: TlsSettings = settingsWithPrefix("tls");
export const own: Readonly<Record<keyof MasterConfig["tls"], TlsSettings>> = {
  raft: settingsWithPrefix("tls.raft"),
  grpc: settingsWithPrefix("tls.grpc"),
  http: settingsWithPrefix("tls.http"),
};
