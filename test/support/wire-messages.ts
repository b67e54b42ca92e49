/**
 * Encodes a protobuf message and decodes it again, for tests that have no gRPC connection. The
 * result is a deep copy, with the default values that a real receiver would see in unset fields.
 */
import type { MethodDefinition, ServiceDefinition } from "@grpc/grpc-js";

import { assertDefined } from "../../src/common/base/assert.js";

/** Returns a request as the server receives it. */
export function receivedRequest(
  service: ServiceDefinition,
  method: string,
  request: object,
): object {
  const { requestSerialize, requestDeserialize } = methodOf(service, method);
  return requestDeserialize(requestSerialize(request));
}

/** Returns a response as the client receives it. A Buffer counts as an encoded response. */
export function receivedResponse(
  service: ServiceDefinition,
  method: string,
  response: object,
): object {
  const { responseSerialize, responseDeserialize } = methodOf(service, method);
  return responseDeserialize(Buffer.isBuffer(response) ? response : responseSerialize(response));
}

function methodOf(service: ServiceDefinition, method: string): MethodDefinition<object, object> {
  const found = Object.hasOwn(service, method) ? service[method] : undefined;
  return assertDefined(found, `there is a method ${method}`) as MethodDefinition<object, object>;
}
