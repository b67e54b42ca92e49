/** Opens the audit log of a master, and records denied calls and misused certificates in it. */
import { AuditLog, type Audit } from "../../common/security/audit/audit-log.js";
import type { MasterConfig } from "../../common/config/model.js";
import { programVersion } from "../../common/config/environment.js";
import type { ProcessLogger } from "../../common/host/logger.js";
import { listenForReload } from "../../common/host/signals.js";
import { systemClock } from "../../common/host/system-clock.js";
import type { Denied } from "../api/admission.js";
import type { CertificateMisuse } from "../../common/security/tls/certificate-files.js";

export function openAudit(
  { audit: { file: path, ...options }, nodeId }: MasterConfig,
  log: ProcessLogger,
): AuditLog | undefined {
  if (path === undefined) return undefined;
  const release = programVersion();
  const audit = new AuditLog(
    { ...options, path, nodeId, release },
    { clock: systemClock, log: log.child({ component: "audit" }) },
  );
  // Log rotation tools send the reload signal.
  listenForReload(() => {
    audit.reopen();
  });
  return audit;
}

export function denialRecorder(audit: Audit): (denied: Denied) => void {
  return ({ name: call, caller, peer: from, requestId, error: { code } }) => {
    audit.write({ caller, from, requestId, call, outcome: "denied", code });
  };
}

export function misuseRecorder(audit: Audit): (misuse: CertificateMisuse) => void {
  return ({ listener, from, subject, reason }) => {
    const caller = { name: subject, via: "certificate", roles: [] };
    audit.write({ caller, from, call: `connect to ${listener}`, outcome: "denied", reason });
  };
}
