import { describe, expect, it } from "vitest";
import {
  clusterObjectName,
  customPath,
  leasePath,
} from "../../../../../src/master/kubernetes/client/paths.js";
import { objectName } from "../../../../../src/master/kubernetes/client/paths.js";

describe("paths of resources", () => {
  it("include the API group, version and namespace", () => {
    expect(customPath("search", "quidditchlogs")).toBe(
      "/apis/quidditch.io/v1/namespaces/search/quidditchlogs",
    );
    expect(leasePath("search")).toBe("/apis/coordination.k8s.io/v1/namespaces/search/leases");
  });
});

describe("clusterObjectName", () => {
  it.each([
    ["", "quidditch"],
    ["quidditch-cluster", "quidditch"],
    ["search-2", "search-2"],
  ])("maps the cluster name %j to the object name %j", (clusterName, expected) => {
    expect(clusterObjectName(clusterName)).toBe(expected);
  });

  it("shortens a long cluster name to 40 characters that end with a hash", () => {
    expect(clusterObjectName("x".repeat(200))).toMatch(/^x{31}-[0-9a-f]{8}$/);
  });
});

describe("the naming of Kubernetes objects", () => {
  it.each(["a", "node-1", "0"])("keeps the valid name %j unchanged", (name) => {
    expect(objectName(name)).toBe(name);
  });

  it.each(["Node_1", "-a", "a-", "a.b", "é", "x".repeat(64)])(
    "converts a malformed or overlong name to a DNS label: %j",
    (name) => {
      expect(objectName(name)).toMatch(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/);
      expect(objectName(name).length).toBeLessThanOrEqual(63);
    },
  );

  it("returns distinct names for inputs that differ only in case or invalid characters", () => {
    const names = ["a_b", "a.b", "A-b", "a-b"].map((name) => objectName(name));
    expect(new Set(names).size).toBe(4);
  });
});
