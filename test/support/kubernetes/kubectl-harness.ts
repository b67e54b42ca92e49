/**
 * Imitates kubectl, for tests of custom resources. One master, the leader, reconciles the objects
 * on a fake API server (`ModelServer`). Time is virtual, and advances only in the async methods.
 */
import type { Capacity } from "../../../src/master/api/deps.js";
import { MemoryGuard } from "../../../src/master/api/memory-guard.js";
import { assertDefined } from "../../../src/common/base/assert.js";
import { createRandom } from "../../../src/common/base/random.js";
import type { MasterError } from "../../../src/common/base/errors.js";
import { startCustomResources } from "../../../src/master/kubernetes/objects/custom-resources.js";
import type {
  IndexObject,
  IndexStatus,
} from "../../../src/master/kubernetes/objects/index-object.js";
import {
  toKubeObject,
  type KubeObject,
} from "../../../src/master/kubernetes/objects/kube-object.js";
import { withCall } from "../../../src/master/kubernetes/client/requests.js";
import type {
  KubeResponse,
  KubeApi,
  KubeMethod,
} from "../../../src/master/kubernetes/client/types.js";
import { LeaderFixture } from "../data-nodes/leader-fixture.js";
import { silentLogger } from "../cluster/silent-logger.js";
import { ModelClient } from "./model-client.js";
import { ModelServer } from "./model-server.js";

const namespace = "search";
const basePath = `/apis/quidditch.io/v1/namespaces/${namespace}`;

/** A kind of custom resource, as named in URL paths. */
export type Plural = "quidditchindices" | "quidditchnodes" | "quidditchclusters";

export class KubectlHarness {
  /** Memory that the master reports as available for the cluster state. Tests can lower it. */
  capacityBytes: number = Infinity;
  readonly leader: LeaderFixture;
  readonly server: ModelServer;
  /** The master's connection to `server`. The methods that imitate kubectl bypass it. */
  readonly client: ModelClient;
  /** The master's API writes, such as `PATCH quidditchindices/logs/status`. */
  readonly writes: { readonly what: string; readonly atMs: number }[] = [];
  /** Hook for the master's requests. If it returns a response, the server is not called. */
  interceptRequest: (method: KubeMethod, path: string) => KubeResponse | undefined = () =>
    undefined;
  #reconciler: { readonly close: () => void };

  private constructor(leader: LeaderFixture) {
    this.leader = leader;
    this.server = new ModelServer(() => leader.clock.wallMs());
    this.client = new ModelClient({
      server: this.server,
      clock: leader.clock,
      random: createRandom(1),
    });
    this.#reconciler = this.#startReconciler();
  }

  /** Starts the leader with data nodes n1, n2, …, which support all optional features. */
  static async start(dataNodesCount = 2): Promise<KubectlHarness> {
    const kubectl = new KubectlHarness(await LeaderFixture.start({ capable: dataNodesCount }));
    await kubectl.pass(2_000);
    return kubectl;
  }

  /** Simulates a new leader: the reconciler restarts, and loses everything it had in memory. */
  async changeLeader(): Promise<void> {
    this.leader.plane.setLeading(false);
    this.#reconciler.close();
    this.#reconciler = this.#startReconciler();
    this.leader.plane.setLeading(true);
    await this.pass(100);
  }

  async pass(ms: number): Promise<void> {
    await this.leader.clock.advance(ms);
  }

  /** Creates a QuidditchIndex, like `kubectl create`. */
  create(name: string, spec: object): KubeResponse {
    const body = {
      apiVersion: "quidditch.io/v1",
      kind: "QuidditchIndex",
      metadata: { name },
      spec,
    };
    return this.#request("POST", "/quidditchindices", body);
  }

  /** Applies a merge patch, like `kubectl patch` or `kubectl edit`. */
  patch(name: string, patch: object, plural: Plural = "quidditchindices"): KubeResponse {
    return this.#request("PATCH", `/${plural}/${name}`, patch);
  }

  delete(name: string, plural: Plural = "quidditchindices"): KubeResponse {
    return this.#request("DELETE", `/${plural}/${name}`);
  }

  get(name: string, plural: Plural): KubeObject | undefined {
    const { status, body } = this.#request("GET", `/${plural}/${name}`);
    return status === 200 ? toKubeObject(body) : undefined;
  }

  /** Returns the QuidditchIndex `name`. Throws if it does not exist. */
  index(name: string): IndexObject {
    return assertDefined(
      this.get(name, "quidditchindices"),
      `the object ${name} must exist`,
    ) as IndexObject;
  }

  status(name: string): IndexStatus {
    return this.index(name).status ?? {};
  }

  names(plural: Plural = "quidditchindices"): string[] {
    const { items = [] } = this.#request("GET", `/${plural}`).body;
    return items.map((item) => toKubeObject(item).name);
  }

  /** Returns the events of the object `name`, such as `Warning Refused: …`. */
  events(name: string): string[] {
    const { body } = this.server.respond("GET", `/api/v1/namespaces/${namespace}/events`);
    const events = (body.items ?? []) as readonly {
      readonly involvedObject: { readonly name: string };
      readonly type: string;
      readonly reason: string;
      readonly message: string;
    }[];
    return events
      .filter(({ involvedObject }) => involvedObject.name === name)
      .map(({ type, reason, message }) => `${type} ${reason}: ${message}`);
  }

  /** Returns a condition of a QuidditchIndex as `<status> <reason>`. */
  condition(name: string, type: string): string | undefined {
    const found = this.status(name).conditions?.find((condition) => condition.type === type);
    return found && `${found.status} ${found.reason}`;
  }

  #request(method: KubeMethod, path: string, body?: object): KubeResponse {
    const query = method === "GET" ? "" : "?fieldManager=kubectl";
    return this.server.respond(method, basePath + path + query, body && JSON.stringify(body));
  }

  #startReconciler(): { readonly close: () => void } {
    const { clock, plane, controller } = this.leader;
    const capacities = (): Promise<Capacity[]> =>
      Promise.resolve([{ nodeId: "m1", bytes: this.capacityBytes }]);
    const memoryGuard = new MemoryGuard({ controlPlane: plane, capacities });
    return startCustomResources({
      controlPlane: plane,
      admit: (command, propose) => memoryGuard.admit(command, propose),
      clock,
      defer: clock.defer,
      log: silentLogger,
      namespace,
      kube: this.#recordingClient(),
      clusterName: "quidditch",
      nodeId: "m1",
      copiesOn: (nodeId) => controller.leader().view()?.load(nodeId).held.size,
      isAwaited: (nodeId) => (controller.leader().view()?.load(nodeId).awaited ?? 0) > 0,
      onBug: (thrown) => {
        throw thrown as MasterError;
      },
    });
  }

  /** Wraps `client`, to record `writes` and to call `interceptRequest`. */
  #recordingClient(): KubeApi {
    return withCall(this.client, async (method, path, options) => {
      if (method !== "GET") {
        const what = `${method} ${path.replace(`${basePath}/`, "").replace(/\?.*/, "")}`;
        this.writes.push({ what, atMs: this.leader.clock.monotonicMs() });
      }
      return this.interceptRequest(method, path) ?? (await this.client.call(method, path, options));
    });
  }
}
