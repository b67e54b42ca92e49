/** The kinds of findings about certificates. */
import type { Section } from "./section.js";

export type CertificateKind =
  | "certificate_expires_soon"
  | "certificate_expired"
  | "certificate_not_yet_valid"
  | "certificate_distrusted"
  | "certificate_rejected"
  | "peer_distrusted";

export const certificateKinds: Section<CertificateKind> = {
  certificate_expires_soon: {
    severities: ["warning"],
    isListedByReady: true,
    cause: "The certificate of a master or of its CA is due for renewal.",
    remedy:
      "[Renew the certificate](security.md#certificates). The master needs no restart. For a " +
      "CA, first create a new one, and add it to the CA file of every master.",
  },
  certificate_expired: {
    severities: ["warning"],
    isStopObstacle: true,
    isRejectedByPeers: true,
    isListedByReady: true,
    cause: "The certificate of a master has expired, so its peers reject it.",
    remedy:
      "Check the clock of the machine. [Renew the certificate](security.md#certificates). The " +
      "master needs no restart.",
  },
  certificate_not_yet_valid: {
    severities: ["warning"],
    isRejectedByPeers: true,
    isListedByReady: true,
    cause: "The certificate of a master is valid only from a later time.",
    remedy:
      "Correct the clock of the machine. If the clock is right, [issue a new " +
      "certificate](security.md#certificates).",
  },
  certificate_distrusted: {
    severities: ["warning"],
    isRejectedByPeers: true,
    isListedByReady: true,
    cause:
      "The certificate of a master is revoked, or the certificate of its CA is not valid at " +
      "this time.",
    remedy:
      "If it is revoked, [issue a new certificate](security.md#certificates). Otherwise, check " +
      "the clock. If the clock is right, create a new CA, add it to the CA file of every " +
      "master, and renew all certificates.",
  },
  certificate_rejected: {
    severities: ["warning"],
    isListedByReady: true,
    cause:
      "A master has not accepted its new certificate files, and still uses the previous ones. " +
      "It would not start with the new files.",
    remedy: "Correct the [new files](security.md#certificates) before you restart the master.",
  },
  peer_distrusted: {
    severities: ["warning"],
    cause:
      "A master rejects the certificate of another master, for example because two CAs issued " +
      "them.",
    remedy:
      "Follow the remedy in the message. Every master must accept the CA of every other master.",
  },
};
