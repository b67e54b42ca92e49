/** Routes for probes, load balancers and Prometheus. They work without a leader. */
import type { Registry } from "prom-client";

import { hasFlag } from "../../../common/base/finding-kinds.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { clusterMovedRejection } from "../../state/outcome.js";
import type { MemberStatus } from "../deps.js";
import { Slicer } from "../slicer.js";
import { exposeCluster } from "../cluster-gauges.js";
import { toUpgrade } from "../upgrade.js";
import type { ApiRoute, HttpDeps } from "../rest/route.js";
import {
  flag,
  listOf,
  mapOf,
  object,
  open,
  plainText,
  responseBody,
  text,
} from "../rest/schema.js";
import { publicUuidOf } from "../../../common/model/adopted-cluster.js";

export const probeRoutes: readonly ApiRoute[] = [
  {
    methods: ["GET"],
    paths: ["/livez", "/health"],
    permission: "open",
    summary: "Liveness check: succeeds while the process is running",
    response: responseBody("Alive", object({ status: text })),
    handler: () => () => ({ status: "alive" }),
  },
  {
    methods: ["GET"],
    paths: ["/ready"],
    permission: "open",
    summary: "Readiness check: succeeds if this master can serve requests, or lists the problems",
    response: responseBody("Readiness", object({ ready: flag, reasons: listOf(text) })),
    problemStatus: 503,
    handler: (deps) => (_request, reply) => {
      const checks = checksOf(deps.controlPlane, deps.memberStatus(), deps.isStopping());
      const ready = allPass(checks);
      const reasons = Object.values(checks).flatMap(({ reason }) =>
        reason === "" ? [] : [reason],
      );
      // This route needs no authentication, so the reasons must not name other members.
      if (!ready) reasons.push(...certificateProblems(deps));
      return reply.code(ready ? 200 : 503).send({ ready, reasons });
    },
  },
  {
    methods: ["GET"],
    paths: ["/_health"],
    permission: "open",
    summary: "Checks of this master, and the state that it has applied",
    response: responseBody(
      "Checks",
      object({
        status: { type: "string", enum: ["healthy", "unhealthy"] },
        checks: mapOf(object({ status: text, reason: text })),
        state: open,
        "upgrade?": open,
      }),
    ),
    problemStatus: 503,
    handler:
      ({ controlPlane, memberStatus, upgradeAdmin, isStopping }) =>
      async (_request, reply) => {
        await memberStatus().hashed?.();
        const checks = checksOf(controlPlane, memberStatus(), isStopping());
        const healthy = allPass(checks);
        const status = healthy ? "healthy" : "unhealthy";
        const state = appliedState(controlPlane, memberStatus());
        const upgrade = upgradeAdmin?.upgrade();
        return reply
          .code(healthy ? 200 : 503)
          .send({ status, checks, state, upgrade: upgrade && toUpgrade(upgrade) });
      },
  },
  {
    methods: ["GET"],
    paths: ["/metrics"],
    permission: "metrics",
    summary: "Metrics for Prometheus",
    response: plainText,
    handler: (deps) => {
      exposeCluster(deps);
      const { registry } = deps.metrics;
      return async (_request, reply) =>
        reply.type(registry.contentType).send(await metricsText(registry, new Slicer(deps.clock)));
    },
  },
];

/**
 * `/ready` lists these problems, because an invalid certificate can keep this master from reaching
 * the leader.
 */
function certificateProblems({ ownFindings }: Pick<HttpDeps, "ownFindings">): string[] {
  const findings = (ownFindings?.() ?? []).filter((one) => hasFlag(one, "isListedByReady"));
  return findings.map(({ text }) => text);
}

/** Returns the same text as `registry.metrics()`, but pauses for other work. */
async function metricsText(registry: Registry, slicer: Slicer): Promise<string> {
  const texts: string[] = [];
  for (const { name } of registry.getMetricsAsArray()) {
    texts.push(await registry.getSingleMetricAsString(name));
    if (slicer.due()) await slicer.pause();
  }
  return `${texts.join("\n\n")}\n`;
}

interface Check {
  readonly status: "pass" | "fail";
  readonly reason: string;
}

export function checksOf(
  controlPlane: ControlPlane,
  member: MemberStatus,
  stopping: boolean,
): Readonly<Record<string, Check>> {
  const { state, leader } = controlPlane.local();
  const isFormed = state.clusterUuid !== "";
  return {
    running: check(!stopping, "this member is stopping"),
    data_trusted: check(!member.isSuspect, "this member's data is not trusted"),
    cluster_formed: check(isFormed, member.waitsBecause ?? "no cluster state has been applied yet"),
    up_to_date: check(
      member.selfCheck?.fallsBehind !== true,
      "the disk of the data directory is nearly full: this member falls behind",
    ),
    leader_known: check(
      leader.nodeId !== "",
      leader.movedTo === undefined
        ? ((isFormed ? member.waitsBecause : undefined) ?? "no leader is known")
        : clusterMovedRejection(leader.movedTo).message,
    ),
  };
}

function appliedState(
  controlPlane: ControlPlane,
  member: MemberStatus,
): Readonly<Record<string, string | number>> {
  const { state } = controlPlane.local();
  return {
    version: state.version,
    hash: member.stateHash,
    cluster_uuid: publicUuidOf(state),
    applied_log_index: member.appliedIndex,
    feature_version: state.featureVersion,
  };
}

function allPass(checks: Readonly<Record<string, Check>>): boolean {
  return Object.values(checks).every((one) => one.status === "pass");
}

function check(passes: boolean, reason: string): Check {
  return passes ? { status: "pass", reason: "" } : { status: "fail", reason };
}
