/** Implements the `tls` commands, which manage a CA in a local directory and call no master. */
import { exitCode, FatalError, type ExitCode } from "../../common/base/errors.js";
import {
  CertificateAuthority,
  fileNames,
  type CertificateRequest,
} from "../../common/security/tls/authority.js";
import { confirm, type RunContext, showValue } from "../context.js";
import { renderTable, timeText } from "../output/table.js";

export function createAuthority(
  { directory, cluster }: { readonly directory: string; readonly cluster: string },
  { clock, terminal }: RunContext,
): Promise<ExitCode> {
  return withFileErrors(() => {
    CertificateAuthority.create(directory, cluster, () => clock.wallMs());
    terminal.out(`created the CA certificate ${directory}/${fileNames.authority}`);
  });
}

export function issueCertificate(
  { directory, request }: { readonly directory: string; readonly request: CertificateRequest },
  context: RunContext,
): Promise<ExitCode> {
  return withFileErrors(() => {
    const files = open(directory, context).issue(request);
    const { role, name } = request;
    const isClient = role !== "master" && role !== "node";
    const holder = isClient ? `client ${name} (role ${role})` : `${role} ${name}`;
    context.terminal.out(
      `issued a certificate for the ${holder}. Copy this directory to its machine: ${files}`,
    );
  });
}

export async function revokeCertificates(
  { directory, holder }: { readonly directory: string; readonly holder: string },
  context: RunContext,
): Promise<ExitCode> {
  await confirm(`Revoke all certificates of ${holder} permanently?`, context);
  return withFileErrors(() => {
    const file = open(directory, context).revoke(holder);
    context.terminal.out(
      `revoked all certificates of ${holder}. Copy ${file} to each master and each data node, ` +
        "to the path in tls.revoked_file",
    );
  });
}

export function listCertificates(directory: string, context: RunContext): Promise<ExitCode> {
  return withFileErrors(() => {
    const { certificates } = open(directory, context);
    showValue({ certificates }, () => tableOf(certificates), context);
  });
}

function open(directory: string, { clock }: RunContext): CertificateAuthority {
  return CertificateAuthority.open(directory, () => clock.wallMs());
}

/** Reports errors of the file system without a stack trace. */
async function withFileErrors(run: () => void): Promise<ExitCode> {
  try {
    await Promise.resolve();
    run();
    return exitCode.clean;
  } catch (thrown) {
    if (!(thrown instanceof Error) || !("syscall" in thrown)) throw thrown;
    throw new FatalError(exitCode.temporary, thrown.message);
  }
}

function tableOf(certificates: CertificateAuthority["certificates"]): string[] {
  const rows = certificates.map((one) => [
    one.name,
    one.role,
    one.hosts.join(","),
    one.serial,
    timeText(Date.parse(one.expires)),
    one.revoked === undefined ? "-" : timeText(Date.parse(one.revoked)),
  ]);
  const titles = ["NAME", "ROLE", "HOSTS", "SERIAL", "EXPIRES", "REVOKED"];
  return renderTable(titles, rows);
}
