/** `GET /`: clients read it first, to identify the server. */
import { openSearchVersion } from "../../operations/flat-settings.js";
import { readRoute, type ApiRoute } from "../../rest/route.js";
import { all, flag, object, responseBody, text } from "../../rest/schema.js";
import { publicUuidOf } from "../../../../common/model/adopted-cluster.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { clusterSettings, settingValue } from "../../../../common/model/settings-table.js";

export const rootRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/"],
    summary: "Name, cluster and version. Clients that accept text/html get the dashboard",
    response: responseBody(
      "Greeting",
      object({
        ...all(text, "name cluster_name cluster_uuid tagline"),
        version: object({
          ...all(text, "distribution number lucene_version"),
          build_snapshot: flag,
        }),
      }),
    ),
    respond: ({ view: { state } }, { self }) => ({
      body: {
        name: self.nodeId,
        cluster_name: state.clusterName,
        cluster_uuid: publicUuidOf(state),
        version: {
          ...productOf(state.settings),
          build_type: "quidditch-master",
          build_hash: self.version,
          build_date: openSearchVersion.date,
          build_snapshot: false,
          lucene_version: openSearchVersion.lucene,
          minimum_wire_compatibility_version: openSearchVersion.wire,
          minimum_index_compatibility_version: openSearchVersion.index,
        },
        tagline: "The OpenSearch Project: https://opensearch.org/",
      },
    }),
  }),
];

/** Some programs for Elasticsearch reject a response that has a distribution. */
function productOf(stored: ClusterState["settings"]): object {
  return settingValue(stored, clusterSettings.reportsVersion7)
    ? { number: "7.10.2" }
    : { distribution: "opensearch", number: settingValue(stored, clusterSettings.reportedVersion) };
}
