/**
 * Address of the Kubernetes API, with its CA certificate and token. A pod reads the certificate and
 * the token from the files of its service account. Other processes read both from configured files.
 */
import { readFailure } from "../../../common/base/files.js";
import { readFileSync } from "node:fs";
import type { Clock } from "../../../common/base/clock.js";
import { MasterError, errorText } from "../../../common/base/errors.js";
import { credentialsRereadMs } from "../limits.js";

export interface KubeAccess {
  /** URL as in a kubeconfig, for example `https://10.0.0.1:443`. It may include a path. */
  readonly server: string;
  /** CA certificates for the server. Empty = the default CAs of Node.js. */
  readonly caFile: string;
  /** File with the bearer token. Empty = none. The token is never sent without TLS. */
  readonly tokenFile: string;
}

export interface PodEnvironment {
  /** KUBERNETES_SERVICE_HOST. */
  readonly host: string;
  /** KUBERNETES_SERVICE_PORT. */
  readonly port: string;
  /** Folder with `token`, `ca.crt` and `namespace`. */
  readonly folder: string;
}

export const serviceAccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

export function podAccess({ host, port, folder }: PodEnvironment): KubeAccess {
  const name = host.includes(":") ? `[${host}]` : host;
  return {
    server: `https://${name}:${port === "" ? "443" : port}`,
    caFile: `${folder}/ca.crt`,
    tokenFile: `${folder}/token`,
  };
}

export interface Credentials {
  readonly ca: string | undefined;
  readonly token: string | undefined;
}

export class CredentialFiles {
  readonly #access: KubeAccess;
  readonly #clock: Clock;
  #cached: { readonly credentials: Credentials; readonly atMs: number } | undefined;

  constructor(access: KubeAccess, clock: Clock) {
    this.#access = access;
    this.#clock = clock;
  }

  /** @throws MasterError `no_leader` with the name of an unreadable file. */
  current(): Credentials {
    const nowMs = this.#clock.monotonicMs();
    const cached = this.#cached;
    if (cached !== undefined && nowMs - cached.atMs < credentialsRereadMs)
      return cached.credentials;
    const { caFile, tokenFile } = this.#access;
    const credentials = {
      ca: caFile === "" ? undefined : contentOf(caFile),
      token: tokenFile === "" ? undefined : contentOf(tokenFile).trim(),
    };
    this.#cached = { credentials, atMs: nowMs };
    return credentials;
  }

  /** Clears the cache, so that the files are read again after the server has rejected the token. */
  forget(): void {
    this.#cached = undefined;
  }
}

function contentOf(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch (thrown) {
    const why = readFailure(thrown) ?? errorText(thrown);
    const text = `the Kubernetes API cannot be called: ${file}: ${why}`;
    throw new MasterError("no_leader", text, { file });
  }
}
