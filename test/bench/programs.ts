/** Peers and other programs that the environment names for a run. */
const { BASELINE, GO_MASTER, ETCD, LOAD_CLIENT, OPENSEARCH_PROGRAM } = globalThis.process.env;

/** Folder of another build of this project. A run then uses no other peer. */
export const baselineFolder: string | undefined = BASELINE === "" ? undefined : BASELINE;
const hasPeers = baselineFolder === undefined;

/** The original Go master. */
export const goMasterProgram: string | undefined = hasPeers ? GO_MASTER : undefined;
/** An etcd, when it is not the one on the PATH. */
export const etcdProgram: string | undefined = hasPeers ? (ETCD ?? "etcd") : undefined;
/** A client of prepared requests in the place of ours. */
export const loadProgram: string | undefined = LOAD_CLIENT;
/** Runs one node of OpenSearch in the foreground, with settings as `-Ekey=value`. */
export const opensearchProgram: string | undefined = (hasPeers && OPENSEARCH_PROGRAM) || undefined;
