/** Opens the TCP or TLS connections of the gRPC client. */
import { connect } from "node:net";

import { splitAddress } from "../../base/host-port.js";
import type { OutgoingSecurity } from "../protocol/security.js";
import { sharedLookup } from "../protocol/shared-lookup.js";
import type { UnaryClientOptions } from "./client.js";
import { connectMsMax } from "./limits.js";

/** If a host name resolves to several addresses, each gets the full connect timeout. */
const connectOptions = { lookup: sharedLookup, autoSelectFamilyAttemptTimeout: connectMsMax };

export function dialOptions(
  address: string,
  security: OutgoingSecurity | undefined,
): Pick<UnaryClientOptions<unknown>, "authority" | "scheme" | "dial"> {
  const { host, port } = splitAddress(address);
  return {
    authority: address,
    scheme: security === undefined ? "http" : "https",
    dial: ({ onOpen, onread }) =>
      security === undefined
        ? connect({ ...connectOptions, onread, host, port, noDelay: true }, onOpen)
        : security.connect(
            { ...connectOptions, onread, host, port, ALPNProtocols: ["h2"] },
            onOpen,
          ),
  };
}
