/** Unsuitable certificates of a master: at its start, when they are renewed, and in `config check`. */
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { exitCode } from "../../../../../src/common/base/errors.js";
import type { Finding } from "../../../../../src/common/base/finding.js";
import { checkTlsFiles, type DaemonTls } from "../../../../../src/master/daemon/daemon-tls.js";
import { FakeLog } from "../../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import {
  newCertificate,
  type CertificateOptions,
  type IssuedCertificate,
  type KeyPair,
} from "../../../../support/security/tls/certificate-maker.js";
import {
  intermediateCa as intermediate,
  masterCertificate as issued,
  MasterFiles,
  rootCa as root,
  type FileContents,
} from "../../../../support/security/tls/master-files.js";

const past = { fromDays: -9, toDays: -2 };
const goodDays = 35;
const good = issued({ toDays: goodDays });
const ofIntermediate = issued({ issuer: intermediate });

/** A certificate from `issuer`, which is also the CA file. */
function issuedBy(traits: Partial<CertificateOptions>): FileContents {
  const issuer = newCertificate({ name: "ca", isCa: true, ...traits });
  return { ...filesOf(issued({ issuer })), ca: issuer.cert };
}

function filesOf({ cert, key }: IssuedCertificate): FileContents {
  return { cert, key };
}

function keyed(keys: KeyPair): FileContents {
  return filesOf(issued({ keys }));
}

function der(pem: string): Buffer {
  return Buffer.from(pem.replace(/-----[^-]+-----/g, ""), "base64");
}

const command = "tls issue master m1";
const renewal = issued();
const newCa = newCertificate({ name: "root", isCa: true });
const strangeCa = newCertificate({ name: "stranger", isCa: true });
const selfSigned = issued({ issuer: undefined });
const lockedKey = good.keys.privateKey.export({
  type: "pkcs8",
  format: "pem",
  cipher: "aes-256-cbc",
  passphrase: "a",
});

/** With the reason, and a part of the advice or the command. */
const unusable: readonly (readonly [
  name: string,
  files: FileContents,
  reason: RegExp,
  help: string,
])[] = [
  [
    "a certificate without the extended key usage clientAuth",
    filesOf(issued({ extendedUsages: ["serverAuth"] })),
    /tls\.crt: the certificate lacks the extended key usage clientAuth, which ports 9300/,
    command,
  ],
  [
    "an expired certificate without the extended key usage serverAuth",
    filesOf(issued({ extendedUsages: ["clientAuth"], ...past })),
    /tls\.crt: the certificate lacks the extended key usage serverAuth/,
    command,
  ],
  [
    "a certificate whose CA lacks the extended key usage clientAuth",
    issuedBy({ extendedUsages: ["serverAuth"] }),
    /its CA CN=ca lacks the extended key usage clientAuth/,
    command,
  ],
  [
    "a certificate without the key usage digitalSignature",
    filesOf(issued({ keyUsages: ["crlSign"] })),
    /the key usage of this certificate or of its CA does not permit TLS/,
    command,
  ],
  [
    "a certificate from a CA that is not in ca_file",
    filesOf(issued({ issuer: strangeCa })),
    /the certificate of its issuer CN=stranger is missing: it is neither in this file nor in .*ca\.crt/,
    "if CN=stranger is an intermediate CA, append its certificate to this file",
  ],
  [
    "a certificate whose CA was replaced by another CA of the same name",
    { ca: newCa.cert },
    /a different CA with the same name, CN=root, has issued this certificate/,
    command,
  ],
  [
    "a certificate chain whose root CA is not in ca_file",
    withChain(strangeCa),
    /the CA CN=stranger has issued this certificate, and .*ca\.crt does not have that CA/,
    "add the CA to that file on every master",
  ],
  [
    "a ca_file that has the master's certificate instead of the CA",
    { ca: good.cert },
    /the certificate of its issuer CN=root is missing/,
    "add it to",
  ],
  [
    "a certificate without its intermediate certificate",
    filesOf(ofIntermediate),
    /the certificate of its issuer CN=intermediate is missing/,
    "append its certificate to this file",
  ],
  [
    "a certificate whose CA lacks the key usage keyCertSign",
    issuedBy({ keyUsages: ["crlSign"] }),
    /CN=ca has issued this certificate, but it is not a CA: its key usage lacks keyCertSign/,
    "create a CA with this key usage",
  ],
  [
    "a self-signed certificate",
    filesOf(selfSigned),
    /the certificate is self-signed, and .*ca\.crt does not have it/,
    command,
  ],
  [
    "a key that belongs to another certificate",
    { key: selfSigned.key },
    /tls\.key is not the key of this certificate/,
    "copy the certificate and its key together",
  ],
  [
    "a certificate chain in the wrong order",
    { cert: intermediate.cert + ofIntermediate.cert, key: ofIntermediate.key },
    /the certificate of .*tls\.key comes after 1 other certificates/,
    "move it to the beginning of the file",
  ],
  [
    "a certificate for another cluster",
    filesOf(issued({ uri: "quidditch://other/master/m1" })),
    /the certificate is for the cluster other, but cluster_name is c/,
    command,
  ],
  [
    "a certificate for a data node",
    filesOf(issued({ uri: "quidditch://c/node/m1" })),
    /this is not the certificate of a master: it must contain the URI quidditch:\/\/c\/master\/m1/,
    command,
  ],
  [
    "a certificate that does not name the master role",
    filesOf(issued({ uri: undefined })),
    /this is not the certificate of a master/,
    command,
  ],
  [
    "a certificate with a 1024-bit RSA key",
    keyed(generateKeyPairSync("rsa", { modulusLength: 1024 })),
    /the key of this certificate or of its CA is too short/,
    "ECDSA P-256",
  ],
  [
    "a certificate whose CA has a 1024-bit RSA key",
    issuedBy({ keys: generateKeyPairSync("rsa", { modulusLength: 1024 }) }),
    /the key of this certificate or of its CA is too short/,
    "ECDSA P-256",
  ],
  [
    "a key type that TLS 1.3 does not support",
    keyed(generateKeyPairSync("ec", { namedCurve: "secp256k1" })),
    /TLS 1\.3 does not support the type of its key/,
    "ECDSA P-256",
  ],
  ["an empty cert_file", { cert: "" }, /tls\.crt: the file is empty/, "copy the file again"],
  ["an empty ca_file", { ca: "\n" }, /ca\.crt: the file is empty/, "copy the file again"],
  [
    "a certificate in DER format",
    { cert: der(good.cert) },
    /tls\.crt: the file is not in PEM format, but binary/,
    "openssl x509 -inform der -in",
  ],
  [
    "a key in DER format",
    { key: der(good.key) },
    /tls\.key: the file is not in PEM format, but binary/,
    "openssl pkey -inform der -in",
  ],
  [
    "a truncated certificate",
    { cert: good.cert.slice(0, 300) },
    /tls\.crt: the file ends before the end of certificate 1/,
    "copy the file again",
  ],
  [
    "a truncated intermediate certificate",
    { cert: good.cert + intermediate.cert.slice(0, 300) },
    /tls\.crt: the file ends before the end of certificate 2/,
    "copy the file again",
  ],
  [
    "a truncated ca_file",
    { ca: root.cert + strangeCa.cert.slice(0, 300) },
    /ca\.crt: the file ends before the end of certificate 2/,
    "copy the file again",
  ],
  [
    "a truncated key",
    { key: good.key.slice(0, 100) },
    /tls\.key: the private key in the file is incomplete or damaged/,
    "copy the file again",
  ],
  [
    "a corrupt certificate",
    { cert: good.cert.replace(/^(.*\n.{20})..../, "$1AAAA") },
    /tls\.crt: certificate 1 in the file is damaged/,
    "copy the file again",
  ],
  [
    "a password-protected key",
    { key: lockedKey },
    /tls\.key: the private key has a password/,
    "openssl pkey -in",
  ],
  [
    "a key_file that has a certificate instead of a key",
    { key: good.cert },
    /tls\.key: the file has a certificate, but no private key/,
    "check the paths",
  ],
  [
    "a ca_file that is not PEM",
    { ca: "see the wiki" },
    /ca\.crt: the file has no certificate in PEM format/,
    "check the path",
  ],
  [
    "an X.509 CRL in place of a plain list of revoked serial numbers",
    { revoked: "-----BEGIN X509 CRL-----\nMA==\n-----END X509 CRL-----\n" },
    /revoked\.txt: this is a CRL, but the file must have a serial number in each line/,
    "openssl crl -in",
  ],
];

/** A start accepts these certificates, because time or a new revocation causes the problem. */
const distrusted: readonly (readonly [string, FileContents, finding: RegExp, help: string])[] = [
  [
    "an expired certificate",
    filesOf(issued(past)),
    /^certificate_expired: The certificate expired at 2\d{3}-.*Z \(.*tls\.crt\)$/,
    command,
  ],
  [
    "a certificate that is not valid yet",
    filesOf(issued({ fromDays: 1 })),
    /^certificate_not_yet_valid: The certificate is not valid before 2\d{3}-/,
    "clock",
  ],
  [
    "a certificate from an expired CA",
    issuedBy(past),
    /^certificate_distrusted: The certificate of the CA CN=ca is only valid from .*ca\.crt\)$/,
    "create a new CA",
  ],
  [
    "a certificate from an expired intermediate CA",
    withChain(newCertificate({ name: "old", isCa: true, issuer: root, ...past })),
    /^certificate_distrusted: The certificate of the CA CN=old is only valid from .*tls\.crt\)$/,
    "create a new CA",
  ],
];

const suitable: readonly (readonly [string, FileContents])[] = [
  ["without extended key usages", filesOf(issued({ extendedUsages: undefined }))],
  ["from an intermediate CA in ca_file", { ...filesOf(ofIntermediate), ca: intermediate.cert }],
  ["with its intermediate certificate", withChain(intermediate)],
  ["with unordered intermediate certificates", withChain(intermediate, strangeCa.cert)],
  ["that is self-signed and in ca_file", { ...filesOf(selfSigned), ca: selfSigned.cert }],
  [
    "from a CA that was renewed with the same key",
    { ca: newCertificate({ name: "root", isCa: true, keys: root.keys, ...past }).cert + root.cert },
  ],
  ["with an RSA key", keyed(generateKeyPairSync("rsa", { modulusLength: 2048 }))],
  [
    "with CRLF line endings",
    { cert: good.cert.replaceAll("\n", "\r\n"), key: good.key.replaceAll("\n", "\r\n") },
  ],
  ["with a byte order mark", { cert: `\uFEFF${renewal.cert}`, key: renewal.key }],
  [
    "with extra text around the PEM block",
    {
      cert: `subject=m1\n${good.cert}end\n`,
      key: `Bag Attributes\n${good.key}`,
      ca: `# CA\n${root.cert}`,
    },
  ],
  [
    "with indented PEM lines",
    { cert: good.cert.replace(/^/gm, "  "), key: good.key.replace(/^/gm, "  ") },
  ],
  ["in UTF-16", { cert: Buffer.from(`\uFEFF${renewal.cert}`, "utf16le"), key: renewal.key }],
];

function withChain(issuer: IssuedCertificate, between = ""): FileContents {
  const { cert, key } = issued({ issuer });
  return { cert: cert + between + issuer.cert, key };
}

let files: MasterFiles;
let clock: VirtualClock;
let log: FakeLog;

beforeEach(() => {
  files = new MasterFiles();
  clock = new VirtualClock();
  log = new FakeLog();
});

afterEach(() => {
  files.remove();
});

function write(changed: FileContents): void {
  files.write({ ca: root.cert, ...filesOf(good), ...changed });
}

async function open(config = files.config()): Promise<DaemonTls> {
  const tls = await files.openDaemonTls({ clock, log }, config);
  onTestFinished(() => {
    tls.close();
  });
  return tls;
}

/** Starts with good files, then replaces them. */
async function renewed(changed: FileContents): Promise<DaemonTls> {
  write({});
  const tls = await open();
  write(changed);
  await tls.reload();
  return tls;
}

function helpOf({ advice, commands }: Pick<Finding, "advice" | "commands">): string {
  return [advice, ...commands].join("\n");
}

function usesGoodFiles(tls: DaemonTls): boolean {
  return Math.round(tls.leftMs / 86_400_000) === goodDays;
}

describe("a master's TLS setup", () => {
  it.each(unusable)("fails at startup on %s", async (_, changed, reason, help) => {
    write(changed);
    const message = expect.stringMatching(reason) as string;
    const thrown: unknown = await open().catch((error: unknown) => error);
    expect(thrown).toMatchObject({ exit: exitCode.config, message });
    expect(thrown).toMatchObject({ message: expect.stringContaining(help) as string });
    const { mistakes } = await checkTlsFiles(files.config(), Date.now());
    expect(mistakes).toEqual([message]);
  });

  it.each(unusable)("stays unchanged if a reload finds %s", async (_, changed, reason, help) => {
    const tls = await renewed(changed);
    expect(usesGoodFiles(tls)).toBe(true);
    const [finding, ...others] = tls.findings();
    expect(others).toEqual([]);
    expect(finding).toMatchObject({ kind: "certificate_rejected", severity: "warning" });
    const { path = "", text = "" } =
      /(?<text>.*) \((?<path>.*)\)$/.exec(finding?.text ?? "")?.groups ?? {};
    expect(`${path}: ${text.replace(/.*not accepted: /, "")}`).toMatch(reason);
    expect(finding && helpOf(finding)).toMatch(new RegExp(help, "i"));
    expect(log.lines.at(-1)?.fields.event).toBe("tls-files-refused");
    write({});
    await tls.reload();
    expect(tls.findings()).toEqual([]);
  });
});

describe("a master that checks certificate validity periods", () => {
  it.each(distrusted)("starts with a warning if it has %s", async (_, changed, text, help) => {
    write(changed);
    const [finding, ...others] = (await open()).findings();
    expect(others).toEqual([]);
    expect(`${finding?.kind ?? ""}: ${finding?.text ?? ""}`).toMatch(text);
    expect(finding && helpOf(finding)).toMatch(new RegExp(help, "i"));
    const { mistakes, warnings } = await checkTlsFiles(files.config(), Date.now());
    expect([mistakes.length, warnings.length]).toEqual([0, 1]);
  });

  it.each(distrusted)("does not switch at run time to %s", async (_, changed) => {
    const tls = await renewed(changed);
    expect(usesGoodFiles(tls)).toBe(true);
    expect(tls.findings()).toMatchObject([{ kind: "certificate_rejected" }]);
  });
});

describe("a master that loads its TLS files", () => {
  it.each(suitable)("accepts a certificate %s", async (_, changed) => {
    write(changed);
    expect((await open()).findings()).toEqual([]);
    expect(await checkTlsFiles(files.config(), Date.now())).toEqual({ mistakes: [], warnings: [] });
    const tls = await renewed(changed);
    expect(tls.findings()).toEqual([]);
    expect(log.lines.at(-1)?.fields.event).toBe("tls-files-read");
  });
});

describe("a master's current certificate", () => {
  it("is reported as a problem once it is revoked, even after a restart", async () => {
    const serial = new X509Certificate(good.cert).serialNumber;
    const tls = await renewed({ revoked: `${serial}\n` });
    const text = expect.stringMatching(/^The certificate is revoked/) as string;
    const revoked = [{ kind: "certificate_distrusted", text, commands: [command] }];
    expect(tls.findings()).toMatchObject(revoked);
    expect((await open()).findings()).toMatchObject(revoked);
  });

  it("is replaced after its expiry, even by a certificate that is not valid yet", async () => {
    write(filesOf(issued(past)));
    const tls = await open();
    write(filesOf(issued({ fromDays: 1 })));
    await tls.reload();
    expect(tls.findings()).toMatchObject([{ kind: "certificate_not_yet_valid" }]);
  });

  const lifetimes: readonly (readonly [days: number, noticeDays: number])[] = [
    [1, 0.2],
    [90, 18],
    [365, 30],
  ];
  it.each(lifetimes)(
    "causes a warning near the end of its %d-day lifetime",
    async (days, notice) => {
      write(filesOf(issued({ fromDays: 0, toDays: days })));
      const tls = await open();
      const at = (leftDays: number): string[] => {
        clock.wallOffsetMs = (days - leftDays) * 86_400_000;
        return tls.findings().map(({ kind }) => kind);
      };
      expect(at(notice * 1.01)).toEqual([]);
      expect(at(notice * 0.99)).toEqual(["certificate_expires_soon"]);
      expect(at(-0.01)).toEqual(["certificate_expired"]);
    },
  );
});

it("a reloaded revocation list takes effect even if the certificate file reloaded with it is invalid", async () => {
  const tls = await renewed({ cert: "", revoked: new X509Certificate(good.cert).serialNumber });
  const kinds = tls.findings().map(({ kind }) => kind);
  expect(kinds).toEqual(["certificate_rejected", "certificate_distrusted"]);
});

it("the HTTP port's server certificate may come from any CA, but must have the key usage serverAuth", async () => {
  const http = new MasterFiles();
  onTestFinished(() => {
    http.remove();
  });
  const of = (usage: "serverAuth" | "clientAuth"): FileContents => ({
    ...filesOf(issued({ extendedUsages: [usage], issuer: strangeCa, uri: undefined })),
    ca: root.cert,
  });
  write({});
  http.write(of("serverAuth"));
  const config = files.config(http.listenerTls());
  const tls = await open(config);
  expect(await checkTlsFiles(config, Date.now())).toEqual({ mistakes: [], warnings: [] });
  http.write(of("clientAuth"));
  await tls.reload();
  const text = expect.stringContaining("serverAuth, which tls.http requires") as string;
  expect(tls.findings()).toMatchObject([{ kind: "certificate_rejected", text }]);
  await expect(open(config)).rejects.toMatchObject({ exit: exitCode.config, message: text });
});
