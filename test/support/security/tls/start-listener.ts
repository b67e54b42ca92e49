/** Starts one listener of a master for TLS tests, with real TLS and fake dependencies. */
import type { Admission } from "../../../../src/api/admission.js";
import { createHttpServer } from "../../../../src/api/http/server.js";
import type { DaemonTls } from "../../../../src/daemon/daemon-tls.js";
import { freePorts } from "../../processes.js";
import { GrpcHarness, type FakeLog } from "../../api/grpc-harness.js";
import * as members from "../../net/peers/members.js";
import type { Protocol } from "./try-connect.js";

/** `members` is the listener for Raft traffic between masters. */
export type ListenerKind = "members" | "gRPC" | "HTTP";

export interface RunningListener {
  readonly port: number;
  readonly protocol: Protocol;
  /** Log of the gRPC and HTTP servers. */
  readonly log?: FakeLog;
}

/**
 * Starts a listener, and passes its cleanup functions to `onEnd`. For the kind `members`, the
 * caller must also call `closeAll` of test/support/net/peers/members.ts. `admission` authenticates
 * and authorizes the requests of the other two kinds.
 */
export async function startTlsListener(
  kind: ListenerKind,
  tls: DaemonTls,
  onEnd: (stop: () => unknown) => void,
  admission?: Admission,
): Promise<RunningListener> {
  onEnd(() => {
    tls.close();
  });
  if (kind === "members") {
    const [port = 0] = await freePorts(1);
    const memberId = 1;
    await members.listen(memberId, `127.0.0.1:${String(port)}`, { security: tls.of("raft") });
    return { port, protocol: "http2" };
  }
  const admissionOption = admission === undefined ? {} : { admission };
  const grpcServer = new GrpcHarness({ security: tls.of("grpc"), ...admissionOption });
  if (kind !== "HTTP") {
    await grpcServer.start();
    onEnd(() => grpcServer.stop());
    return { port: grpcServer.port, protocol: "http2", log: grpcServer.deps.log };
  }
  // The HTTP server uses only the fake dependencies of the gRPC server, which is not started.
  const security = tls.of("http");
  const server = createHttpServer({ host: "127.0.0.1", port: 0, security }, grpcServer.deps);
  const port = await server.bind();
  onEnd(() => server.stop(1_000));
  return { port, protocol: "http", log: grpcServer.deps.log };
}
