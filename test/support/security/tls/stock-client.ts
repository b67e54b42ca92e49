/** Settings for a client of grpc-js that connects to 127.0.0.1 with that library's own TLS. */
import { checkServerIdentity } from "node:tls";

import { ChannelCredentials, type ClientOptions } from "@grpc/grpc-js";

type Pems = Readonly<Partial<Record<"ca" | "cert" | "key", string | undefined>>>;

/**
 * grpc-js would send the address as the name of the server, which Node.js rejects. So the client
 * sends a name, and checks the certificate for the address.
 */
export function stockClientSettings({ ca, cert, key }: Pems): [ChannelCredentials, ClientOptions] {
  const bytes = (text: string | undefined): Buffer | null => (text ? Buffer.from(text) : null);
  const secured = ChannelCredentials.createSsl(bytes(ca), bytes(key), bytes(cert), {
    checkServerIdentity: (_name, presented) => checkServerIdentity("127.0.0.1", presented),
  });
  const options = {
    "grpc.use_local_subchannel_pool": 1,
    "grpc.ssl_target_name_override": "localhost",
  };
  return [secured, options];
}
