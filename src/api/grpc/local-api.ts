/**
 * The API for callers in this process, such as HTTP routes. A call runs the same function as the
 * gRPC method, on this member or on the leader. A request is encoded only if it is forwarded to
 * another member.
 */
import type { MethodDefinition } from "@grpc/proto-loader";

import { wire } from "../../net/protocol/load.js";
import type { MethodWith } from "../../net/protocol/methods.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { allocationMethods } from "./allocation-service.js";
import type { CallContext, Methods } from "./call.js";
import { indexMethods } from "./master-service.js";

type Definitions = typeof wire.MasterService.service & typeof wire.AllocationAdmin.service;
const definitions: Definitions = { ...wire.MasterService.service, ...wire.AllocationAdmin.service };

type LocalMethod = MethodWith<{ isLocal: true }>;

type RequestOf<M extends LocalMethod> = ReturnType<Definitions[M]["requestDeserialize"]>;
type ResponseOf<M extends LocalMethod> = ReturnType<Definitions[M]["responseDeserialize"]>;

export class LocalApi {
  readonly #methods: Methods;

  constructor(deps: AllocationDeps) {
    this.#methods = { ...indexMethods(deps), ...allocationMethods(deps) };
  }

  /** Omitted fields of the request have their default values. @throws MasterError */
  async call<M extends LocalMethod>(
    method: M,
    request: Partial<RequestOf<M>>,
    context: CallContext,
  ): Promise<ResponseOf<M>> {
    const definition = definitions[method] as unknown as MethodDefinition<object, ResponseOf<M>>;
    const defaults = definition.requestDeserialize(Buffer.alloc(0));
    const handle = this.#methods[method];
    const response = await handle?.({ ...defaults, ...request } as never, context);
    const message = response?.message as ResponseOf<M> | Buffer;
    return Buffer.isBuffer(message) ? definition.responseDeserialize(message) : message;
  }
}
