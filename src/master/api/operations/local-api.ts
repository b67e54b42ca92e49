/**
 * The API for callers in this process, such as HTTP routes. A call runs the same function as the
 * gRPC method, on this member or on the leader. A request is encoded only if it is forwarded to
 * another member.
 */
import type { MethodDefinition } from "@grpc/proto-loader";

import {
  type HandlerRequest,
  methodDefinitions,
  type ResponseOf,
} from "../../../common/net/protocol/methods.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { CallContext } from "../call-context.js";
import { bindHandler, type LocalMethod } from "./handlers.js";

export class LocalApi {
  readonly #deps: AllocationDeps;

  constructor(deps: AllocationDeps) {
    this.#deps = deps;
  }

  /** Omitted fields of the request have their default values. @throws MasterError */
  async call<M extends LocalMethod>(
    method: M,
    request: Partial<HandlerRequest<M>>,
    context: CallContext,
  ): Promise<ResponseOf<M>> {
    const definition = methodDefinitions[method] as unknown as MethodDefinition<
      object,
      ResponseOf<M>
    >;
    const defaults = definition.requestDeserialize(Buffer.alloc(0));
    const handle = bindHandler<LocalMethod>(method, this.#deps);
    const message = (await handle({ ...defaults, ...request }, context)) as ResponseOf<M> | Buffer;
    return Buffer.isBuffer(message) ? definition.responseDeserialize(message) : message;
  }
}
