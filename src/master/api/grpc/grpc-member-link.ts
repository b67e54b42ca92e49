/** Fetches the findings and the events of other masters from their gRPC API. */
import { Metadata, type MethodDefinition, type ServiceError } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import type { FindingKind } from "../../../common/base/finding-kinds.js";
import { unreachableReason } from "../../../common/base/status-text.js";
import { noClusterYetPrefix } from "../../cluster/member.js";
import type { Finding__Output } from "../../../common/generated/quidditch/master/Finding.js";
import type { ListEventsRequest__Output } from "../../../common/generated/quidditch/master/ListEventsRequest.js";
import type { ListEventsResponse__Output } from "../../../common/generated/quidditch/master/ListEventsResponse.js";
import type { ListFindingsResponse__Output } from "../../../common/generated/quidditch/master/ListFindingsResponse.js";
import type { ListMembersResponse__Output } from "../../../common/generated/quidditch/master/ListMembersResponse.js";
import { unaryCall } from "../../../common/net/protocol/grpc-client.js";
import { wire } from "../../../common/net/protocol/load.js";
import type { OutgoingSecurity } from "../../../common/net/protocol/security.js";
import type { MemberLink, MemberReport } from "../findings/member-link.js";
import { forwardedMarker } from "../../../common/rest/request-origin.js";
import type { JournalLink } from "../timeline/recorder.js";
import { LeaderConnection } from "./leader-link.js";

export class GrpcMemberLink implements MemberLink, JournalLink {
  readonly #clock: Clock;
  readonly #security: OutgoingSecurity | undefined;
  readonly #connections = new Map<string, LeaderConnection>();

  constructor(clock: Clock, security: OutgoingSecurity | undefined) {
    this.#clock = clock;
    this.#security = security;
  }

  async report(address: string, budgetMs: number): Promise<MemberReport> {
    const { ListMembers: method } = wire.AdminService.service;
    try {
      const response = await this.#call(address, budgetMs, method, { local: true });
      const findings = response.own_findings?.findings ?? legacyFindings(response);
      return {
        findings,
        capacityBytes: response.capacity_bytes,
        lastingCapacityBytes: response.lasting_capacity_bytes,
      };
    } catch (thrown) {
      const error = thrown as ServiceError;
      const hasEmptyDisk = error.message.includes(noClusterYetPrefix);
      return { silence: unreachableReason(error), ...(hasEmptyDisk && { hasEmptyDisk }) };
    }
  }

  clusterFindings(
    address: string,
    budgetMs: number,
  ): Promise<ListFindingsResponse__Output | undefined> {
    const { ListFindings: method } = wire.AdminService.service;
    return this.#call(address, budgetMs, method, {}).catch(() => undefined);
  }

  events(
    address: string,
    request: ListEventsRequest__Output,
    budgetMs: number,
  ): Promise<ListEventsResponse__Output | undefined> {
    const { ListEvents: method } = wire.AdminService.service;
    return this.#call(address, budgetMs, method, request).catch(() => undefined);
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  async #call<Request, Response>(
    address: string,
    budgetMs: number,
    method: MethodDefinition<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const connection = this.#connections.get(address) ?? new LeaderConnection(this.#security);
    this.#connections.set(address, connection);
    const metadata = new Metadata();
    metadata.set(forwardedMarker, "findings");
    const deadline = this.#clock.wallMs() + budgetMs;
    return connection
      .to(address)
      .call(budgetMs, (client) => unaryCall(client, method, { request, deadline, metadata }));
  }
}

/** Converts the plain messages that members of older releases send instead of findings. */
function legacyFindings({ troubles, warnings }: ListMembersResponse__Output): Finding__Output[] {
  return [...new Set([...troubles, ...warnings])].map((text) => ({
    kind: "master_report" satisfies FindingKind,
    subjects: [],
    severity: "SEVERITY_WARNING",
    text,
    consequences: [],
    advice: "",
    commands: [],
    since_ms: 0,
    is_older: false,
  }));
}
