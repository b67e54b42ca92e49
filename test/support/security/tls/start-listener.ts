/** Starts a master's Raft, gRPC or HTTP server with real TLS. The cluster behind it is a fake. */
import type { Admission } from "../../../../src/master/api/admission.js";
import { createHttpServer } from "../../../../src/master/api/http/server.js";
import type { DaemonTls } from "../../../../src/master/daemon/daemon-tls.js";
import { freePorts } from "../../processes.js";
import { GrpcHarness, type FakeLog } from "../../api/grpc-harness.js";
import * as peers from "../../net/peers/members.js";
import type { Protocol } from "./try-connect.js";

/** `members` is the listener for Raft traffic between masters. */
export type ListenerKind = "members" | "gRPC" | "HTTP";

export interface RunningListener {
  readonly port: number;
  readonly protocol: Protocol;
  /** Log of the server. Omitted for the kind `members`. */
  readonly log?: FakeLog;
}

/**
 * Passes functions that close `tls` and the server to `addCleanup`. To stop a `members` listener,
 * the test must call `closeMembers` of net/peers/members.ts. The optional `admission`
 * authenticates and authorizes gRPC and HTTP requests.
 */
export async function startTlsListener(
  kind: ListenerKind,
  tls: DaemonTls,
  addCleanup: (stop: () => unknown) => void,
  admission?: Admission,
): Promise<RunningListener> {
  addCleanup(() => {
    tls.close();
  });
  if (kind === "members") {
    const [port = 0] = await freePorts(1);
    const memberId = 1;
    await peers.startMember(memberId, `127.0.0.1:${String(port)}`, { security: tls.of("raft") });
    return { port, protocol: "http2" };
  }
  const admissionOption = admission === undefined ? {} : { admission };
  const harness = new GrpcHarness({ security: tls.of("grpc"), ...admissionOption });
  if (kind !== "HTTP") {
    await harness.start();
    addCleanup(() => harness.stop());
    return { port: harness.port, protocol: "http2", log: harness.deps.log };
  }
  // The HTTP server only borrows the fake dependencies of the harness.
  const security = tls.of("http");
  const server = createHttpServer({ host: "127.0.0.1", port: 0, security }, harness.deps);
  const port = await server.bind();
  addCleanup(() => server.stop(1_000)); // Grace period in ms.
  return { port, protocol: "http", log: harness.deps.log };
}
