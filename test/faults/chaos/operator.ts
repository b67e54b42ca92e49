/** An operator's AdminService calls in a chaos run, sent through any member. */
import { credentials, type ServiceError } from "@grpc/grpc-js";

import type { ListMembersResponse__Output } from "../../../src/common/generated/quidditch/master/ListMembersResponse.js";
import type { Member__Output } from "../../../src/common/generated/quidditch/master/Member.js";
import type { ReplaceMemberResponse__Output } from "../../../src/common/generated/quidditch/master/ReplaceMemberResponse.js";
import type { TransferLeadershipResponse__Output } from "../../../src/common/generated/quidditch/master/TransferLeadershipResponse.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { unary } from "../../support/master-client.js";
import { grpcAddress, raftAddress } from "./cluster.js";
import { adminTimeoutMs } from "./limits.js";
import type { Place } from "./places.js";

type AdminClient = InstanceType<typeof wire.AdminService>;

/** One entry of the cluster's own list of members. */
export type ListedMember = Member__Output;

/** The leader's member list, requested through one place. */
export async function listMembers(at: Place): Promise<readonly ListedMember[]> {
  const answer = await withClient(at, (client) =>
    unary<ListMembersResponse__Output>((deadline, callback) => {
      client.ListMembers({}, { deadline }, callback);
    }, adminTimeoutMs),
  );
  return answer.members?.members ?? [];
}

/** Requests that the member at `newcomer` replace a member once it has caught up. */
export async function replaceMember(at: Place, memberId: number, newcomer: Place): Promise<void> {
  await withClient(at, (client) =>
    unary<ReplaceMemberResponse__Output>((deadline, callback) => {
      const request = { member_id: memberId, peer_address: raftAddress(newcomer) };
      client.ReplaceMember(request, { deadline }, callback);
    }, adminTimeoutMs),
  );
}

/** Requests a leadership transfer to the most up-to-date member. */
export async function transferLeadership(at: Place): Promise<void> {
  await withClient(at, (client) =>
    unary<TransferLeadershipResponse__Output>((deadline, callback) => {
      client.TransferLeadership({ member_id: 0 }, { deadline }, callback);
    }, adminTimeoutMs),
  );
}

/** The text that an operator would see for a failed call. */
export function textOf(thrown: unknown): string {
  const details = (thrown as Partial<ServiceError>).details;
  return details ?? String(thrown);
}

async function withClient<T>(at: Place, call: (client: AdminClient) => Promise<T>): Promise<T> {
  const client = new wire.AdminService(grpcAddress(at), credentials.createInsecure(), {
    "grpc.use_local_subchannel_pool": 1,
  });
  try {
    return await call(client);
  } finally {
    client.close();
  }
}
