/** Limits of `quidditch-node`. sizing.ts adapts those for memory and threads to the machine. */
import { nodeBodyBytesMax } from "../../common/rest/limits.js";

export const sourceBytesMax: number = 4 * 2 ** 20;
/** Maximum nesting of objects and arrays in a source. */
export const sourceLevelsMax = 100;

/** Number of parsed mappings that a search thread keeps. */
export const searchedMappingsCountMax = 32;
/** Below the time after which the node that sent the search gives up. */
export const searchMsMax = 25_000;
/** Time for which a search waits for a primary. Many clients give up after 10 s. */
export const searchWaitMs = 8000;
/** Pause before a search is repeated on a shard that is rebuilding one of its columns. */
export const pendingPauseMs = 200;
/** Number of shards that one search uses at the same time. */
export const searchedShardsCountMax = 32;
/** Time for which a search waits for a node to say which of its shards can be skipped. */
export const skipCheckMs = 500;
/** A thread gets at least so many of the documents that a search fetches from one shard. */
export const fetchedHitsCountMin = 50;
/** Data streams that one request for statistics searches at the same time. */
export const searchedStreamsCountMax = 4;
/** Each of these shards gets a copy of the query, so a large query uses fewer of them. */
export const sentQueryBytesMax: number = 8 * 2 ** 20;
export const boostedIndicesCountMax = 1000;
/** Number of searches in one `_msearch`, and of those that run at the same time. */
export const multiSearchItemsMax = 10_000;
export const multiSearchRunningCountMax = 4;
/** Open scrolls and points in time. On a node, each counts once for each of its shards. */
export const copyPointsCountMax = 500;
export const nodePointsCountMax = 10_000;
/** Per node: size of the queries and positions of the open scrolls. */
export const nodeNotesBytesMax: number = 32 * 2 ** 20;
/** Per node: number, usual size and age of the pages of scrolls that are read in advance. */
export const readAheadCountMax = 8;
export const readAheadLengthMax: number = 4 * 2 ** 20;
export const readAheadMs = 1000;
/** Time for which an unused scroll or point in time stays open. */
export const keepAliveMsMin = 1000;
export const keepAliveMsMax: number = 24 * 3_600_000;
/** OpenSearch reports a larger total only as a lower bound, unless `track_total_hits` is set. */
export const trackedHitsCount = 10_000;
/**
 * Time for which a stopping node still passes calls on to the new primaries. A Go coordination node
 * may just have read the old routing, and repeats no call.
 */
export const coordinationLingerMs = 500;
/** Protobuf libraries reject more than 100 nested messages, and each level needs up to three. */
export const structLevelsMax = 30;
/** The densest JSON is a list of digits, in which two characters become 11 bytes. */
export const structBytesPerCharacterMax = 6;
/** gRPC clients accept messages of 4 MiB by default. */
export const coordinationMessageBytesMax: number = 4 * 2 ** 20 - 1024;

/** Maximum size of the body of a bulk request, also after decompression. */
export const bulkBytesMax: number = nodeBodyBytesMax;
/** Maximum size of other bodies. */
export const bodyBytesMax: number = 8 * 2 ** 20;
/** Maximum number of values, keys and punctuation marks in the JSON of a search or of `_mget`. */
export const bodyTokensMax = 400_000;
/** Maximum memory of all running requests, until their clients have read the responses. */
export const heldBytesMax: number = 256 * 2 ** 20;
/** Further memory for small requests, so that large ones cannot block them. */
export const reservedHeldBytes: number = 16 * 2 ** 20;
export const smallRequestBytesMax = 65_536;
/** Above this resident memory, a large request runs only if it is nearly alone. */
export const fullResidentBytesMin: number = 864 * 2 ** 20;
/** Growth of the large requests after which the resident memory is read again. */
export const unmeasuredBytesMax: number = 2 ** 20;
/** A request that holds more can leave so much garbage that a check follows its end. */
export const uncheckedRequestBytesMax: number = 2 ** 20;
/** Estimates of the memory for a request, a write or hit, a searched shard, and a token of JSON. */
export const requestBytes = 16_384;
export const itemBytes = 800;
export const shardBytes = 100;
export const tokenBytes = 60;
/** A decoded `Struct` has an object for each value of four bytes. */
export const decodedBytesPerByte = 16;
/** A string needs two bytes for each character, unless it has only Latin letters. */
export const textBytesPerCharacter = 2;
/** Work on a longer JSON text runs for one request at a time. */
export const largeTextLength: number = 2 ** 18;
/** Size of the pieces in which a large response is sent. */
export const chunkBytes = 65_536;
/** Time without traffic after which a connection with an unread response is closed. */
export const unreadMsMax = 15_000;
/** Maximum time in which a client must read a large response. */
export const responseMsMax = 300_000;
export const bulkItemsMax = 200_000;
/** With fewer items, a filtered response is written whole, and waits for no large one. */
export const lazyItemsCountMin = 200;
export const multiGetItemsMax = 10_000;
/** Maximum size of the documents in the response to `_mget` or `_search`. */
export const responseBytesMax: number = 100 * 2 ** 20;
/** Maximum number of missing indices that one request creates at the same time. */
export const createdIndicesCountMax = 8;
/** Number of times that a refused write moves to the next write index of its name. */
export const followedRolloversCountMax = 3;
export const httpConnectionsMax = 4096;
export const httpRequestMs = 120_000;
/** When the node stops: time for which idle HTTP connections stay open. */
export const httpIdleGraceMs = 500;
/** When the node stops: time for running HTTP requests. */
export const httpStopGraceMs = 10_000;

/** Deadline of a call that reads from one master. */
export const masterCallMs = 3000;
/** Interval at which a node fetches the changed mappings of its copies. */
export const mappingsIntervalMs = 1000;
/** Time for which requests wait for a mapping that has only gained guessed fields. */
export const guessesWaitMs = 1000;
/** Time for which a node uses the roles of a token without asking a master again. */
export const accessCacheMs = 10_000;
/** The same while no master responds. */
export const accessCacheMsMax = 600_000;
export const accessCacheCountMax = 10_000;
export const loggedDenials = { burst: 10, perSecond: 1 } as const;
/** Interval at which a node fetches the roles of anonymous clients, if they are not in its cache. */
export const accessCheckMs = 1000;
/** Time without data after which a forwarded request is given up. */
export const forwardIdleMs = 600_000;
/** Time that `_refresh` waits for the masters to update their statistics. */
export const refreshWaitMs = 1_000;
/** After that wait has timed out, `_refresh` skips the masters for this time. */
export const refreshPauseMs = 5_000;
/** A forwarded request is given up earlier if its master fails this many checks in a row. */
export const masterChecksCountMax = 2;
/** No check starts before this time, so that a change survives a short pause of its master. */
export const forwardPatienceMs = 2000;
/** Interval at which such a request looks for another master, and the least time for the check. */
export const replacementCheckMs = 200;
export const replacedMasterCallMs = 1000;
export const forwardedCountMax = 512;
/** Maximum number of names and patterns in `_source`. */
export const sourcePatternsMax = 1000;
/** Time after which a request lets other work run. */
export const sliceMs = 10;
export const itemsPerSliceCount = 2000;
/** Maximum size of a line of a bulk request that is not a document. */
export const actionBytesMax = 16_384;
/** Longer than each valid name. Each item of a response can repeat the name several times. */
export const pathIndexLengthMax = 300;
/** A longer response is not indented, because deep nesting can make it 100 times as long. */
export const prettyLengthMax: number = 2 ** 20;
/** Number of documents that `_mget` reads at the same time. */
export const multiGetPartCount = 32;
export const healthTimeoutMs = 3000;

/** Open databases of all threads. A lower limit for open files reduces it. */
export const connectionsCountMax = 384;
/** The database, its write-ahead log, and the index of that log. */
export const filesPerConnectionCount = 3;
/** Per thread: connections that keep their page cache, and the size of each cache. */
export const cachingConnectionsCountMax = 6;
export const pageCacheBytes = 4_096_000;
/** A connection frees larger parameters after their statement. */
export const keptParameterBytesMax = 16_384;
/** A connection with more statements is closed when it loses its page cache. */
export const keptStatementsCountMax = 40;
/** Length of the statements that only closing their connection frees at once. */
export const droppedStatementsLengthMax = 200_000;
/** Sizes above which the write-ahead log of a copy, or the largest one of the node, is reset. */
export const copyWalBytesMax: number = 24 * 2 ** 20;
export const nodeWalBytesMax: number = 128 * 2 ** 20;
/** The setting `memory` for which the limits in this file apply, and its minimum. */
export const plannedMemoryBytes: number = 2 ** 30;
export const memoryBytesMin: number = 2 ** 28;
/** The memory that each of the default `threads` needs. */
export const memoryBytesPerThread: number = 2 ** 29;
/** Caches get half of the memory, minus this size for each thread that searches. */
export const threadWorkBytes: number = 192 * 2 ** 20;
/** The collections of a larger heap would delay searches. */
export const threadCacheBytesMax: number = 2 ** 30;
/** Per thread: growth of its memory after which it collects its garbage. */
export const threadGarbageBytesMax: number = 32 * 2 ** 20;
/** The main thread has more objects, so it does that only above this resident memory. */
export const relaxedResidentBytesMax: number = 432 * 2 ** 20;
/** Above this resident memory, the main thread stops its work for each whole collection. */
export const urgentResidentBytesMin: number = 768 * 2 ** 20;
/** Growth of a heap between two collections of V8. The launcher sets the usual value. */
export const heapGrowthPercents = { usual: 100, urgent: 20 } as const;
/** Per thread: size of the pages that its heap keeps after it has shrunk. */
export const threadFreePagesBytesMax: number = 64 * 2 ** 20;
/** V8's default for the young generation would let each thread keep much more garbage. */
export const youngMibs = { usual: 6, search: 24 } as const;
/**
 * Resident memory of the node. Below the first size, a thread that searches may keep more decoded
 * parts. Above the second one, all threads keep few of them.
 */
export const residentLimits: Readonly<
  Record<"growing" | "settled", { spareBytesMax: number; scarceBytesMax: number }>
> = {
  growing: { spareBytesMax: 640 * 2 ** 20, scarceBytesMax: 704 * 2 ** 20 },
  settled: { spareBytesMax: 704 * 2 ** 20, scarceBytesMax: 784 * 2 ** 20 },
};
/** The garbage that a thread that searches may keep, up to the second size. */
export const searchGarbageBytesMax: number = 80 * 2 ** 20;
export const garbageCheckMs = 50;
/** The same for a search thread without calls. */
export const idleCacheCheckMs = 500;
/** Calls that a thread has received and not answered. */
export const sentCallsCountMax = 3;
/** Per pool: threads that can be added while all others are stalled. */
export const spareThreadsCountMax = 3;
/** A thread is stalled unless it uses this much processor time or I/O between two checks. */
export const threadCheckMs = 1000;
export const activeTicksMin = 3;
export const activeBytesMin = 1024;
/** Time from a signal to the exit, even if the disk hangs. */
export const stopMsMax = 25_000;

/** Per thread: decoded parts of segments, and the recent documents of all copies. */
export const cachedPartsBytesMax: number = 40 * 2 ** 20;
export const viewsBytesMax: number = 16 * 2 ** 20;
/** A thread that searches many documents keeps more decoded parts. */
export const cachedBytesPerDocument = 48;
export const searchedPartsBytesMax: number = 64 * 2 ** 20;
/** Per builder: unsealed blocks, apart from the first one of each copy, above which large copies wait. */
export const recentBlocksCountMax = 36;
/** A copy that fills each block within this time, and has had no search, seals many blocks at once. */
export const burstBlockMsMax = 500;
export const unsearchedMsMin = 10_000;
export const burstBlocksCountMax = 22;
/** Per node: the indexes of this many unsealed blocks fit into the memory for views. */
export const searchedBlocksCountMax = 6;
/** A copy without writes also seals this part of a block. */
export const quietBlocksCountMin: number = 1 / 32;
/** Time after which the next copy starts its rebuild, even if the last one has not ended. */
export const rebuildTurnMsMax = 5000;
/** A document of this size is checked in another thread. */
export const backgroundSourceBytesMin: number = 2 ** 16;
/** More sources of one request are split between threads. */
export const draftSourcesBytesMax: number = 2 ** 20;
/** Calls with at least the first size send their bytes through a buffer with the second one. */
export const sharedMessageBytesMin: number = 2 ** 15;
export const sharedBufferBytes: number = 5 * 2 ** 20;
export const sharedBuffersPerThreadCount = 3;
/** Joining larger results of slices would block the main thread. */
export const slicedResultBytesMax: number = 2 ** 19;
/** Disk space that a rebuild of segments leaves free. */
export const rebuildReserveBytes: number = 2 ** 20;
/** Bounds of the disk space that a conversion leaves free. */
export const conversionReserveBytesMin: number = 4 * 2 ** 20;
export const conversionReserveBytesMax: number = 256 * 2 ** 20;

/** Fields in a gRPC request other than BulkIndex. Each item of a list counts as one. */
export const messageFieldsCountMax = 10_000;
