/** Tracing servers store spans, and find them through their own APIs. */
import { globSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

import { send } from "../../support/node/http-requests.js";
import { cacheFolder, skipWithoutClients } from "../../support/opensearch-clients.js";
import { eventually, freePorts } from "../../support/processes.js";
import { jvmFlags, timeoutMs, useLauncher, whileServing } from "./launcher.js";
import { isRealOpenSearch, useTarget } from "./target.js";

const { url, reportVersion } = useTarget();
const { run } = useLauncher(url);
const startMs = Date.now() - 60_000;
const [slowTrace, fastTrace] = ["a".repeat(32), "b".repeat(32)];
const spans = [
  { traceId: slowTrace, id: "1".repeat(16), service: "shop", name: "checkout", ms: 900 },
  { traceId: slowTrace, id: "2".repeat(16), service: "bank", name: "charge", ms: 700 },
  { traceId: fastTrace, id: "3".repeat(16), service: "shop", name: "browse", ms: 20 },
];

/** Returns a function that polls a path of the server until `expected` matches the response. */
function pollerOf(server: string): (path: string, expected: object) => Promise<unknown> {
  return (path, expected) => {
    const probe = async (): Promise<true> => {
      const response = await send({ url: server }, `GET ${path}`);
      expect(response, JSON.stringify(response)).toMatchObject({ status: 200, body: expected });
      return true;
    };
    return eventually(`${path} has the expected response`, probe, 60_000);
  };
}

it("Zipkin finds traces by ID, name, tag and duration", { timeout: timeoutMs }, async (context) => {
  skipWithoutClients(context, "zipkin");
  const [port = 0] = await freePorts(1);
  const server = `http://127.0.0.1:${port}`;
  const expectAt = pollerOf(server);
  const [jar = ""] = globSync(join(cacheFolder, "zipkin/*.jar"));
  const address = [`port=${port}`, "ip=127.0.0.1", "protocols[0]=http"];
  // The default resolver would open a UDP port on all interfaces.
  const flags = [...jvmFlags, "-Dcom.linecorp.armeria.useJdkDnsResolver=true"];
  const args = [...flags, "-jar", jar, ...address.map((part) => `--armeria.ports[0].${part}`)];
  const stored = spans.map(({ service, ms, ...span }) => ({
    ...span,
    timestamp: startMs * 1000,
    duration: ms * 1000,
    localEndpoint: { serviceName: service },
    tags: { step: span.name },
  }));
  const zipkin = run("java", args, { STORAGE_TYPE: "elasticsearch", ES_HOSTS: url() });
  await whileServing(zipkin, async () => {
    await expectAt("/health", { status: "UP" });
    expect(await send({ url: server }, "POST /api/v2/spans", stored)).toMatchObject({
      status: 202,
    });
    await expectAt("/api/v2/services", ["bank", "shop"]);
    await expectAt("/api/v2/spans?serviceName=shop", ["browse", "checkout"]);
    await expectAt(`/api/v2/trace/${fastTrace}`, [stored[2]]);
    await expectAt("/api/v2/traces?serviceName=shop&spanName=browse", [[stored[2]]]);
    await expectAt("/api/v2/traces?annotationQuery=step%3Dbrowse", [[stored[2]]]);
    await expectAt("/api/v2/traces?minDuration=800000", [
      [{ traceId: slowTrace }, { traceId: slowTrace }],
    ]);
  });
});

function otlpOf({ traceId, id, service, name, ms }: (typeof spans)[number]): object {
  const attribute = (key: string, stringValue: string): object => ({ key, value: { stringValue } });
  const times = { startTimeUnixNano: `${startMs}000000`, endTimeUnixNano: `${startMs + ms}000000` };
  const span = { traceId, spanId: id, name, attributes: [attribute("step", name)], ...times };
  return {
    resource: { attributes: [attribute("service.name", service)] },
    scopeSpans: [{ spans: [span] }],
  };
}

it("Jaeger finds traces by ID, name and duration", { timeout: timeoutMs }, async (context) => {
  skipWithoutClients(context, "jaeger");
  await reportVersion("2.19.0");
  const listeners = [
    ...["query.http-server.", "collector.otlp.http.", "collector.otlp.grpc.", "admin.http."],
    ...["query.grpc-server.", "collector.grpc-server.", "collector.http-server.", "http-server."],
    ...["jaeger-binary", "jaeger-compact", "zipkin-compact"].map(
      (name) => `processor.${name}.server-`,
    ),
  ];
  const hosts = (await freePorts(listeners.length)).map((port) => `127.0.0.1:${port}`);
  const [query = "", collector = "", otlpGrpc = ""] = hosts.map((host) => `http://${host}`);
  const expectAt = pollerOf(query);
  const args = listeners.map((name, at) => `--${name}host-port=${hosts[at] ?? ""}`);
  const jaeger = run(join(cacheFolder, "jaeger/jaeger"), [...args, `--es.server-urls=${url()}`], {
    SPAN_STORAGE_TYPE: "opensearch",
    // Jaeger would also trace its own requests, and send them to the default port.
    OTEL_TRACES_SAMPLER: "always_off",
    OTEL_EXPORTER_OTLP_ENDPOINT: otlpGrpc,
  });
  await whileServing(jaeger, async () => {
    await expectAt("/api/services", { total: 0 });
    const body = { resourceSpans: spans.map(otlpOf) };
    expect(await send({ url: collector }, "POST /v1/traces", body)).toMatchObject({ status: 200 });
    await expectAt("/api/services", { data: ["shop", "bank"] });
    await expectAt("/api/services/shop/operations", { data: ["browse", "checkout"] });
    const browse = { traceID: fastTrace, spans: [{ operationName: "browse", duration: 20_000 }] };
    await expectAt(`/api/traces/${fastTrace}`, { data: [browse] });
    await expectAt("/api/traces?service=shop&operation=browse", { data: [browse] });
    await expectAt("/api/traces?service=shop&minDuration=800ms", {
      data: [{ traceID: slowTrace, spans: [{ traceID: slowTrace }, { traceID: slowTrace }] }],
    });
    // A search by tag needs a `nested` query. It must fail, and not return an empty list.
    const byTag = await send({ url: query }, "GET /api/traces?service=shop&tag=step:browse");
    expect(byTag.status).toBe(isRealOpenSearch ? 200 : 500);
  });
});
