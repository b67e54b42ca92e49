/** Reads a master's status over HTTP, so that tests can compare the cluster state of masters. */

/** Part of the response to `GET /_health`. `version` is the version of the cluster state. */
export interface MemberStatus {
  readonly version: number;
  readonly stateHash: string;
  readonly clusterUuid: string;
  readonly appliedLogIndex: number;
}

export async function memberStatus(httpPort: number, host = "127.0.0.1"): Promise<MemberStatus> {
  const response = await fetch(`http://${host}:${String(httpPort)}/_health`, {
    signal: AbortSignal.timeout(2000),
  });
  const body = (await response.json()) as {
    readonly state: {
      readonly version: number;
      readonly hash: string;
      readonly cluster_uuid: string;
      readonly applied_log_index: number;
    };
  };
  return {
    version: body.state.version,
    stateHash: body.state.hash,
    clusterUuid: body.state.cluster_uuid,
    appliedLogIndex: body.state.applied_log_index,
  };
}
