/**
 * Limits of the cluster state. Most of them decide whether the state machine rejects a command, so
 * a changed value needs a feature version (versions.ts).
 */

export const limits = {
  /** In UTF-8. Data nodes use index names as directory names. */
  indexNameBytesMax: 255,
  indicesCountMax: 100_000,
  /** Equals the range of `number_of_shards` in master/state/opensearch/index-settings.ts. */
  shardsPerIndexCountMax: 1_024,
  replicasPerShardCountMax: 32,
  /** Includes unassigned copies. */
  shardCopiesCountMax: 2_000_000,
  aliasesPerIndexCountMax: 5_000,
  aliasFilterLengthMax: 262_144,
  /** An encoded command, in both backends. */
  commandBytesMax: 1_048_576,
  aliasRoutingLengthMax: 1_024,
  /**
   * Total length of all aliases of an index, limited because each response about the index contains
   * them.
   */
  aliasesLengthMax: 1_048_576,
  /** In one command. An action counts once for each of its indices. */
  aliasActionsCountMax: 10_000,
  aliasDeletionsCountMax: 1_000,
  /** Limits for a command beyond `fewAliasLimits`, so that it is applied quickly. */
  aliasedIndicesCountMax: 10_000,
  rewrittenAliasesCountMax: 50_000,
  /** For each index. */
  rolloverRecordsCountMax: 256,
  mappingDepthMax: 20,
  /** Fields of one mapping, including nested ones. */
  mappingFieldsCountMax: 10_000,
  mappingNameLengthMax: 512,
  /** Characters of a mapping as JSON in OpenSearch's format. */
  mappingLengthMax: 1_048_576,
  /** Guessed fields fill a mapping only up to these limits, so that clients can still add fields. */
  grownMappingFieldsCountMax: 9_000,
  grownMappingLengthMax: 655_360,
  /** Guessed fields in one command, and the characters of their names and mappings in one call. */
  guessesCountMax: 1_000,
  guessesLengthMax: 131_072,
  /** Levels of nested objects and lists in stored JSON. */
  jsonDepthMax: 100,
  /** Names such as those of analyzers, types, codecs and tiers. */
  wordLengthMax: 255,
  /** For each index, and for the cluster. */
  settingsCountMax: 1_000,
  settingKeyLengthMax: 255,
  settingValueLengthMax: 524_288,
  /** Characters in the values of all settings of an index, or of the cluster. */
  settingsLengthMax: 8_192_000,
  tierRuleLengthMax: 8_192,
  /** 30 days. */
  settingExpiryMsMax: 2_592_000_000,
  /**
   * Limits of the history of cluster settings: the number of records, and the total characters of
   * the names and values in them.
   */
  settingsRecordsCountMax: 200,
  settingsRecordsLengthMax: 131_072,
  tierRulesCountMax: 64,
  /** 30 days. */
  delayedTimeoutMsMax: 2_592_000_000,
  nodesCountMax: 10_000,
  nodeIdLengthMax: 255,
  addressLengthMax: 255,
  portMax: 65_535,
  nodeMaxShardsMax: 2_147_483_647,
  labelsPerNodeCountMax: 64,
  labelValueLengthMax: 1_024,
  danglingShardsPerNodeMax: 1_000,
  /** For names that nodes report from their disks. Such names need not be valid index names. */
  reportedNameLengthMax: 1_024,
  allocationIdLengthMax: 64,
  clusterNameLengthMax: 255,
  uuidLengthMax: 64,
  /** Messages in the state, such as the reason of a failure. Longer ones are cut. */
  detailLengthMax: 1_024,
  batchItemsCountMax: 20_000,
  /**
   * Replaced copies of a shard whose files are not deleted yet. If there are more, the oldest is
   * forgotten, and the leader does not delete its files.
   */
  supersededPerShardCountMax: 32,
  /**
   * If there are more tombstones (records of deleted indices), the oldest is forgotten, and the
   * remaining files of its index become dangling (unknown to the cluster).
   */
  tombstonesCountMax: 10_000,
  /** Events in the history of all shard copies. */
  moveRecordsCountMax: 16_384,
  /** Longer reasons in the history of shard copies are truncated. */
  moveReasonLengthMax: 256,
  planIdLengthMax: 64,
  originLengthMax: 128,
  ownerLengthMax: 128,
  reasonLengthMax: 1_024,
  /**
   * Limit on intents (requests to drain, exclude, restart or replace a node), separate from
   * `nodesCountMax` because a node with an intent need not be registered.
   */
  intentsCountMax: 10_000,
  /**
   * At this limit, a new token replaces the token that expired first. If no token has expired, the
   * new one is rejected.
   */
  tokensCountMax: 1_000,
  tokenNameLengthMax: 255,
  tokenIndicesCountMax: 100,
  templatesCountMax: 2_000,
  templateNameLengthMax: 255,
  /** Characters in the bodies of all templates together. */
  templatesLengthMax: 33_554_432,
  /** Records of backups, enough for several per master if each master makes its own backups. */
  backupsCountMax: 32,
  /** Records of nodes that have stopped or were removed. Records of lost nodes have no limit. */
  absencesCountMax: 2_000,
  purgesCountMax: 200,
  lossesCountMax: 200,
  repositoriesCountMax: 100,
  snapshotPoliciesCountMax: 100,
  /** Snapshots that wait or run in one repository. */
  snapshotCreationsCountMax: 32,
  /** With this many jobs in the cluster, no further deletion begins. */
  snapshotJobsCountMax: 10_000,
  /** For each repository. */
  endedJobsCountMax: 64,
  /** For snapshots, repositories and policies. The name of a snapshot can contain other names. */
  snapshotNameLengthMax: 1_024,
  /** A repository, a policy, or the metadata of a snapshot, as JSON. */
  snapshotSpecLengthMax: 65_536,
  lifecyclePoliciesCountMax: 500,
  /** In one lifecycle policy. */
  policyStatesCountMax: 32,
  policyPatternsCountMax: 100,
  /** Actions, and transitions, in one state of a lifecycle policy. */
  stateItemsCountMax: 32,
  streamGenerationMax: 2_147_483_647,
  /** Longer names and values in the record of a lost change are shortened. */
  lostPropertyLengthMax: 300,
  /** A larger record of an index would not fit into a request to a data node. */
  storedIndexLengthMax: 4_000_000,
  /** Minimum jump of primary terms in a restore or adoption: a missing node may know a higher term. */
  restoredTermGapCount: 1_000_000,
} as const;
