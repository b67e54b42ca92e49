/**
 * Keeps a write from creating an index with the name of a dangling one, which could then not be
 * adopted under its name. An explicit request can still create it.
 */
import type { FastifyInstance } from "fastify";

import { commandFor } from "../../../common/base/text.js";
import type { ClusterState } from "../../../common/model/model.js";
import { RestError } from "../../../common/rest/errors.js";
import { forWriteField } from "../../../common/rest/request-origin.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { indexNamesOfAlias } from "../../state/health.js";
import { danglingOn } from "../../state/nodes/absence.js";

export function reserveDanglingNames(
  app: FastifyInstance,
  controlPlane: Pick<ControlPlane, "local">,
): void {
  app.addHook("onRequest", ({ headers, params }, _reply, done) => {
    const { index } = params as { readonly index?: string };
    if (headers[forWriteField] === undefined || index === undefined) done();
    else done(danglingNameError(controlPlane.local().state, index));
  });
}

/** The status makes log shippers repeat the write, instead of dropping it. */
export function danglingNameError(state: ClusterState, name: string): RestError | undefined {
  if (state.indices.has(name) || indexNamesOfAlias(state, name).length > 0) return undefined;
  const holder = [...state.nodes.keys(), ...state.absences.keys()].find((nodeId) =>
    danglingOn(state, nodeId).some(
      ({ indexName, indexUuid }) => indexName === name && !state.tombstones.has(indexUuid),
    ),
  );
  if (holder === undefined) return undefined;
  const text =
    `data node [${holder}] has a dangling index with this name. To use its documents again: ` +
    `\`${commandFor("quidditch-admin index adopt", name)}\`. To delete them: ` +
    `\`${commandFor("quidditch-admin index discard", name, "--accept-data-loss")}\``;
  return new RestError(503, "illegal_state_exception", text, { index: name });
}
