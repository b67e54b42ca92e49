import { describe, expect, it } from "vitest";

import { requestBytesMax } from "../../src/master/api/limits.js";
import { httpBodyBytesMax } from "../../src/common/rest/limits.js";
import { EncodedBody, type Request } from "./stalls/input.js";
import { allInputs, targets, targetsWithoutInput, titleOf } from "./stalls/inputs.js";
import { limitInputs } from "./stalls/limit-inputs.js";
import { routeInputs } from "./stalls/route-inputs.js";

const inputs = allInputs(1);

function requestOf(title: string): Request | undefined {
  return inputs.find((input) => titleOf(input) === title)?.requests()[0];
}

describe("the inputs of the benchmark for event loop stalls", () => {
  it("cover each HTTP route and each gRPC method", () => {
    expect(targets).toEqual(expect.arrayContaining(["PUT /:index", "GET /_dashboard", "Reroute"]));
    expect(targetsWithoutInput(inputs)).toEqual([]);
    const others = inputs.filter(({ target }) => target !== "Reroute");
    expect(targetsWithoutInput(others)).toEqual(["Reroute"]);
  });

  it("target only HTTP routes and gRPC methods that exist", () => {
    const named = limitInputs().map(({ target }) => target);
    expect(named.filter((target) => !targets.includes(target))).toEqual([]);
  });

  it("are generated automatically for the path, parameters and body of a new route", () => {
    const schema = { type: "object", properties: { tags: { type: "array" } } };
    const body = { schema, required: true };
    const route = { paths: ["/_new/:id"], parameters: ["owner"], body };
    const names = routeInputs([{ ...route, methods: ["PUT"], permission: "index" }]).map(
      ({ name }) => name,
    );
    expect(names).toEqual(
      expect.arrayContaining([":id: many patterns", "?owner: long text", "body.tags: many items"]),
    );
  });

  it("fill an HTTP body up to the size limit", () => {
    const request = requestOf("PUT /:index (body.settings: many keys)");
    const body = request !== undefined && "body" in request ? request.body : undefined;
    const length = body instanceof EncodedBody ? body.bytes.length : 0;
    expect(length).toBeGreaterThan(httpBodyBytesMax * 0.99);
    expect(length).toBeLessThanOrEqual(httpBodyBytesMax);
  });

  it.each([
    ["many settings", "settings.custom: many keys"],
    ["deeply nested mappings", "mappings.value.properties.value: deep nesting"],
  ])("include a gRPC request that is filled to the size limit with %s", (_, name) => {
    const request = requestOf(`CreateIndex (${name})`);
    const length = request !== undefined && "message" in request ? request.message.length : 0;
    expect(length).toBeGreaterThan(requestBytesMax * 0.99);
    expect(length).toBeLessThanOrEqual(requestBytesMax);
  });
});
