/**
 * Gives a repository of format 1 its ID as soon as the cluster allows it. Afterwards, it lets each
 * node check that ID, so that a lost mount causes a finding before the node has to write.
 */
import type { Repository } from "../../../common/model/repository.js";
import type { NodeTracker } from "../health/node-tracker.js";
import { BackgroundTask } from "./background-task.js";
import type { Context } from "./context.js";
import type { Problem } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { RepositoryLink } from "./repository-link.js";
import { allowsFormat2, identifyRepository } from "./verification.js";

interface NodeCheck {
  readonly task: BackgroundTask;
  passedAtMs: number;
}

export class IdKeeper {
  readonly #context: Context;
  readonly #identifying: BackgroundTask;
  #checks = new Map<NodeTracker, NodeCheck>();

  constructor(context: Context, repository: string) {
    this.#context = context;
    this.#identifying = new BackgroundTask(context, `give ${repository} its ID`);
  }

  get problem(): Problem | undefined {
    const tasks = [this.#identifying, ...[...this.#checks.values()].map(({ task }) => task)];
    return tasks.find(({ problem }) => problem)?.problem;
  }

  /** A new ID restarts the uploads of the nodes, so it waits until the repository is idle. */
  step(
    repository: Repository,
    use: { readonly isIdle: boolean; readonly hasPolicy: boolean },
  ): void {
    const context = this.#context;
    const { name, id, isReadOnly, locationVersion } = repository;
    if (isReadOnly) return;
    if (id !== undefined || !allowsFormat2(context.state)) this.#identifying.forgetFailures();
    else if (use.isIdle) {
      this.#identifying.request(async () => {
        const found = await identifyRepository(context, repository);
        await context.propose({ kind: "repository.identify", name, locationVersion, id: found });
      });
    }
    this.#check(repository, id !== undefined && use.hasPolicy ? context.usableNodes() : []);
  }

  #check(repository: Repository, nodes: readonly NodeTracker[]): void {
    const context = this.#context;
    const nowMs = context.monotonicMs();
    const newCheck = ({ nodeId }: NodeTracker): NodeCheck => ({
      task: new BackgroundTask(context, `check ${repository.name} on ${nodeId}`),
      passedAtMs: nowMs,
    });
    this.#checks = new Map(nodes.map((node) => [node, this.#checks.get(node) ?? newCheck(node)]));
    for (const [node, check] of this.#checks) {
      if (nowMs - check.passedAtMs < limits.idCheckMs) continue;
      check.task.request(async () => {
        await new RepositoryLink(context, repository, node).check();
        check.passedAtMs = context.monotonicMs();
      });
    }
  }
}
