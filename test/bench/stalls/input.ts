/** Types of the requests that the stalls benchmark sends. */
import type { DataFormat } from "../../../src/master/api/rest/response-format.js";
import type { ApiRoute } from "../../../src/master/api/rest/route.js";

export interface HttpRequest {
  readonly method: string;
  /** Includes the query. */
  readonly path: string;
  /** A value is sent as JSON. */
  readonly body?: object | EncodedBody | undefined;
}

export class EncodedBody {
  readonly format: DataFormat;
  readonly bytes: Buffer;

  constructor(format: DataFormat, bytes: Buffer) {
    this.format = format;
    this.bytes = bytes;
  }
}

export interface GrpcRequest {
  /** Such as `/quidditch.master.MasterService/CreateIndex`. */
  readonly grpcPath: string;
  readonly message: Buffer;
  readonly isStream: boolean;
  /** True if the request goes to a follower, which forwards it to the leader. */
  readonly isForwarded: boolean;
}

export type Request = HttpRequest | GrpcRequest;

export interface Input {
  /** A route, such as `PUT /:index`, or the name of a gRPC method. */
  readonly target: string;
  readonly name: string;
  /** True if the request can change the cluster state. */
  readonly isChange: boolean;
  /** True if the masters must accept all requests. Generated inputs may be rejected. */
  readonly isValid?: true;
  /** Sent in this order. They are built on demand, because all inputs together are too large. */
  readonly requests: () => readonly Request[];
}

export type DescribedRoute = Pick<ApiRoute, "methods" | "paths" | "permission"> &
  Partial<Pick<ApiRoute, "parameters" | "body">>;

/** Names a route by its first method and its first path. */
export function targetOf({ methods, paths }: DescribedRoute): string {
  return `${methods[0] ?? ""} ${paths[0] ?? ""}`;
}
