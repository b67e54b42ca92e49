/** A member without the required permissions reports the missing ones and exits. */
import { describe, expect, it } from "vitest";
import { exitCode, FatalError } from "../../../../../src/common/base/errors.js";
import {
  checkAccess,
  neededRights,
} from "../../../../../src/master/kubernetes/log/access-check.js";
import type {
  KubeResponse,
  KubeApi,
  KubeCallOptions,
  KubeMethod,
} from "../../../../../src/master/kubernetes/client/types.js";

const place = { namespace: "search", cluster: "quidditch" };

interface Review {
  readonly spec: { readonly resourceAttributes: Readonly<Record<string, string>> };
}

/** Answers as a server does that has no objects. */
class EmptyServer implements KubeApi {
  readonly reviews: Readonly<Record<string, string>>[] = [];
  readonly #refused: readonly string[];
  readonly #status: number;

  /** `refused`: verb and resource; `status`: of every list. */
  constructor(refused: readonly string[], status = 200) {
    this.#refused = refused;
    this.#status = status;
  }

  call(_: KubeMethod, path: string, { body }: KubeCallOptions): Promise<KubeResponse> {
    const common = { retryAfterMs: 0, dateMs: undefined };
    if (!path.endsWith("selfsubjectaccessreviews")) {
      return Promise.resolve({ ...common, status: this.#status, body: { message: "as asked" } });
    }
    const { resourceAttributes: asked } = (body as Review).spec;
    this.reviews.push(asked);
    const allowed = !this.#refused.includes(`${asked["verb"] ?? ""} ${asked["resource"] ?? ""}`);
    return Promise.resolve({ ...common, status: 201, body: { status: { allowed } } });
  }

  watch(): () => void {
    return () => undefined;
  }

  close(): void {
    return undefined;
  }
}

describe("a master's check of its Kubernetes permissions", () => {
  it("sends one SelfSubjectAccessReview per required permission", async () => {
    const server = new EmptyServer([]);
    await checkAccess(server, place);
    expect(server.reviews).toHaveLength(neededRights.length);
    expect(server.reviews).toContainEqual({
      namespace: "search",
      group: "coordination.k8s.io",
      resource: "leases",
      verb: "update",
      name: "quidditch",
    });
  });

  it("does not require the permission to delete QuidditchLog resources", () => {
    const rights = neededRights.map(({ verb, resource }) => `${verb} ${resource}`);
    expect(rights).not.toContain("delete quidditchlogs");
  });

  it.each<[string, EmptyServer, RegExp]>([
    [
      "permissions are missing",
      new EmptyServer(["watch quidditchlogs", "update quidditchlogs", "create leases"]),
      /in namespace search \(watch, update quidditchlogs; create leases\): .*kubectl apply -n search/,
    ],
    [
      "the CRDs are missing",
      new EmptyServer([], 404),
      /has no resource quidditchlogs: .*kubectl apply -f config\/kubernetes\/crds/,
    ],
    [
      "the API server rejects the token",
      new EmptyServer([], 401),
      /rejected the token .*kubectl create token -n search/,
    ],
  ])("exits with status 78 if %s", async (_, server, message) => {
    const thrown = await checkAccess(server, place).catch((error: unknown) => error);
    expect(thrown).toBeInstanceOf(FatalError);
    const { exit, message: said } = thrown as FatalError;
    expect(exit).toBe(exitCode.config);
    expect(said).toMatch(message);
  });

  it("treats HTTP 500 from the API server as a temporary failure", async () => {
    const asked = checkAccess(new EmptyServer([], 500), place);
    await expect(asked).rejects.toMatchObject({ code: "no_leader" });
  });
});
