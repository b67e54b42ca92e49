import { describe, expect, it } from "vitest";
import {
  clusterObjectName,
  customPath,
  leasePath,
} from "../../../../src/kubernetes/client/paths.js";
import { objectName } from "../../../../src/kubernetes/client/paths.js";

describe("paths of resources", () => {
  it("include the API group, version and namespace", () => {
    expect(customPath("search", "quidditchlogs")).toBe(
      "/apis/quidditch.io/v1/namespaces/search/quidditchlogs",
    );
    expect(leasePath("search")).toBe("/apis/coordination.k8s.io/v1/namespaces/search/leases");
  });
});

describe("names of a cluster's objects", () => {
  it.each([
    ["", "quidditch"],
    ["quidditch-cluster", "quidditch"],
    ["search-2", "search-2"],
  ])("%j is %s", (clusterName, expected) => {
    expect(clusterObjectName(clusterName)).toBe(expected);
  });

  it("are shortened to 40 characters with a hash if the cluster name is long", () => {
    expect(clusterObjectName("x".repeat(200))).toMatch(/^x{31}-[0-9a-f]{8}$/);
  });
});

describe("names of objects", () => {
  it.each(["a", "node-1", "0"])("keep the valid name %s unchanged", (name) => {
    expect(objectName(name)).toBe(name);
  });

  it.each(["Node_1", "-a", "a-", "a.b", "é", "x".repeat(64)])("are made valid for %s", (name) => {
    expect(objectName(name)).toMatch(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/);
    expect(objectName(name).length).toBeLessThanOrEqual(63);
  });

  it("stay distinct for inputs that differ only in case or invalid characters", () => {
    const names = ["a_b", "a.b", "A-b", "a-b"].map((name) => objectName(name));
    expect(new Set(names).size).toBe(4);
  });
});
