/**
 * Limits for the custom resources that show indices, nodes and the cluster in `kubectl`. These
 * objects are stored in etcd, which all of Kubernetes shares.
 */

export const limits = {
  writesPerSecCount: 10,
  /**
   * Above this number of indices, the leader deletes the QuidditchIndex objects that it created to
   * show indices, and only the objects of users remain.
   */
  shownIndicesCountMax: 5_000,
  /**
   * Number of indices at or below which the leader creates the deleted objects again. Lower than
   * the maximum, so that objects are not deleted and created repeatedly near the limit.
   */
  shownAgainIndicesCount: 4_500,
  /** Maximum number of shard copies in the status of an index. */
  listedCopiesCountMax: 256,
  pageObjectsCount: 50,
  /** Minimum time between two updates of the status of one object. */
  restMs: 1_000,
  /** Time between two reports of the leader in the QuidditchCluster, even if nothing changes. */
  reportMs: 10_000,
  /** Further Events of the cluster are dropped, as when hundreds of nodes are lost at once. */
  waitingEventsCountMax: 20,
  callTimeoutMs: 10_000,
  /** For each of the two calls of a master that stops. */
  stopCallMs: 300,
  /** Time between two checks whether the namespace is being deleted. */
  namespaceCheckMs: 2_000,
  /** Maximum time for this check in a master that stops. */
  stopCheckMs: 600,
  /** Maximum time for the check and the removal of finalizers in a master that stops. */
  stopReleaseMs: 1_100,
  parallelReleasesCount: 8,
  proposeBudgetMs: 8_000,
  /** Delay after a failed attempt, doubled up to the maximum. */
  retryBaseMs: 1_000,
  retryMaxMs: 60_000,
  /** Delay between a change of the cluster and the next attempt to apply rejected index specs. */
  rejectedCheckMs: 1_000,
  /** Delay between a change of nodes or rules and the update of messages about replicas. */
  replicasCheckMs: 1_000,
  /** Maximum length of a message in a status or an event, in characters. */
  messageLengthMax: 1_000,
  /** Time after which the controller yields to the event loop. */
  sliceMs: 5,
};
