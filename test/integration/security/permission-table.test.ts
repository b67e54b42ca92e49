/**
 * "Method without authorization check": every kind of caller tries every gRPC method, on each
 * listener in each mode. Methods come from the services, so new ones are included automatically.
 * permission-table.slow.test.ts checks the HTTP routes.
 */

import { describe, expect, it } from "vitest";

import { grpcPermissions } from "../../../src/common/security/access/permissions.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { FakeLog } from "../../support/api/grpc-harness.js";
import { startTlsListener } from "../../support/security/tls/start-listener.js";
import {
  ends,
  modes,
  overGrpc,
  prepareCallers,
  wrongCells,
} from "../../support/security/access/permission-checks.js";

const setup = prepareCallers();

describe("authorization of API calls", () => {
  it("every gRPC method has an entry in the permission table", () => {
    const services = [
      wire.MasterService,
      wire.AdminService,
      wire.AllocationAdmin,
      wire.SnapshotAdmin,
      wire.LifecycleAdmin,
    ];
    const methods = services.flatMap(({ service }) => Object.values(service));
    const paths = methods.map(({ path }) => path);
    expect(paths.filter((path) => !grpcPermissions.has(path))).toEqual([]);
    const all = Object.values(wire).flatMap(({ service }) => Object.values(service));
    const ofApi = all
      .map(({ path }) => path)
      .filter((path) => path.startsWith("/quidditch.master."));
    expect(ofApi.sort()).toEqual(paths.sort());
  });

  it.each(modes)("gRPC callers get only their roles' permissions (TLS mode '%s')", async (mode) => {
    expect(await wrongCells(setup, "gRPC", mode, grpcPermissions)).toEqual([]);
  });
});

describe("the Raft port", () => {
  it.each(modes)("accepts only the connections that TLS mode '%s' permits", async (mode) => {
    const { certificates, callers } = setup;
    const tls = await certificates.openDaemonTls(mode, {
      clock: systemClock,
      log: new FakeLog(),
    });
    const running = await startTlsListener("members", tls, (end) => ends.push(end));
    const paths = Object.values(wire.PeerService.service).map(({ path }) => path);
    for (const caller of callers) {
      const shown = caller.shown && { ...caller.shown, session: undefined };
      const ask = await overGrpc(running, shown);
      const isMaster = caller.name === "a master as always" && mode !== "off";
      const isPlain = shown === undefined && mode !== "required";
      const wanted = isMaster || isPlain ? "allowed" : "no connection";
      for (const path of paths)
        expect([caller.name, path, await ask(path)]).toEqual([caller.name, path, wanted]);
    }
  });
});
