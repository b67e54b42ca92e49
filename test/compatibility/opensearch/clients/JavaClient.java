import java.util.List;
import org.apache.hc.core5.http.HttpHost;
import org.opensearch.client.json.JsonData;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.opensearch._types.ExpandWildcard;
import org.opensearch.client.opensearch._types.HealthStatus;
import org.opensearch.client.opensearch._types.Level;
import org.opensearch.client.opensearch._types.OpenSearchException;
import org.opensearch.client.opensearch.cluster.health.ClusterHealthLevel;
import org.opensearch.client.opensearch.cluster.state.ClusterStateMetric;
import org.opensearch.client.opensearch.indices.add_block.IndicesBlockOptions;
import org.opensearch.client.opensearch.indices.shard_stores.ShardStoreStatus;
import org.opensearch.client.transport.endpoints.BooleanResponse;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;
import org.opensearch.client.transport.httpclient5.ResponseException;

/** Makes every call of opensearch-java that concerns the cluster. */
final class JavaClient {
    public static void main(String[] urls) throws Exception {
        var hosts = new HttpHost[urls.length];
        for (int i = 0; i < urls.length; i++) hosts[i] = HttpHost.create(urls[i]);
        var transport = ApacheHttpClient5TransportBuilder.builder(hosts).build();
        var client = new OpenSearchClient(transport);
        var calls = new Calls(JavaClient::statusOf);
        calls.make("info", client::info);
        calls.make("ping", client::ping);
        createIndex(client, calls);
        readIndices(client, calls);
        readCluster(client, calls);
        readTables(client, calls);
        changeCluster(client, calls);
        changeIndex(client, calls);
        deleteAll(client, calls);
        calls.make("index", () -> client.index(r -> r.index("logs-1").document(JsonData.of("a"))));
        calls.make("search", () -> client.search(r -> r.index("logs-1"), JsonData.class));
        calls.addMissing("cat", client.cat());
        calls.addMissing("cluster", client.cluster());
        calls.addMissing("danglingIndices", client.danglingIndices());
        calls.addMissing("indices", client.indices());
        calls.addMissing("nodes", client.nodes());
        calls.addMissing("tasks", client.tasks());
        transport.close();
    }

    private static Integer statusOf(Object result) {
        if (result instanceof OpenSearchException error) return error.response().status();
        if (result instanceof ResponseException error) return error.status();
        return result instanceof BooleanResponse response && !response.value() ? 404 : null;
    }

    private static void createIndex(OpenSearchClient client, Calls calls) {
        var cluster = client.cluster();
        var indices = client.indices();
        calls.make("cluster.putComponentTemplate", () -> cluster.putComponentTemplate(r ->
            r.name("parts").template(t -> t.settings(s -> s.numberOfShards(2)))));
        calls.make("cluster.getComponentTemplate", () -> cluster.getComponentTemplate(r -> r.name("parts")));
        calls.make("cluster.existsComponentTemplate", () -> cluster.existsComponentTemplate(r -> r.name("parts")));
        calls.make("indices.putIndexTemplate", () -> indices.putIndexTemplate(r ->
            r.name("logs").indexPatterns("logs-*").composedOf("parts").template(t ->
                t.mappings(m -> m.properties("at", p -> p.date(d -> d))))));
        calls.make("indices.getIndexTemplate", () -> indices.getIndexTemplate(r -> r.name("logs")));
        calls.make("indices.existsIndexTemplate", () -> indices.existsIndexTemplate(r -> r.name("logs")));
        calls.make("indices.simulateIndexTemplate", () -> indices.simulateIndexTemplate(r ->
            r.name("new-1").indexPatterns("new-*")));
        calls.make("indices.simulateTemplate", () -> indices.simulateTemplate(r ->
            r.template(t -> t.indexPatterns("new-*").composedOf(List.of()))));
        calls.make("indices.putTemplate", () -> indices.putTemplate(r ->
            r.name("old").indexPatterns("old-*").settings("number_of_shards", JsonData.of(1))));
        calls.make("indices.getTemplate", () -> indices.getTemplate(r -> r.name("old")));
        calls.make("indices.existsTemplate", () -> indices.existsTemplate(r -> r.name("old")));
        calls.make("indices.create", () -> indices.create(r ->
            r.index("logs-1").settings(s -> s.numberOfReplicas(1)).aliases("logs", a -> a.isWriteIndex(true))));
        calls.make("indices.putMapping", () -> indices.putMapping(r ->
            r.index("logs-1").properties("id", p -> p.keyword(k -> k))));
        calls.make("indices.putSettings", () -> indices.putSettings(r ->
            r.index("logs-1").settings(s -> s.refreshInterval(t -> t.time("5s")))));
        calls.make("indices.putAlias", () -> indices.putAlias(r ->
            r.index("logs-1").name("all").filter(q -> q.term(t -> t.field("id").value(v -> v.stringValue("a"))))));
        calls.make("indices.updateAliases", () -> indices.updateAliases(r ->
            r.actions(a -> a.add(b -> b.index("logs-1").alias("more")))));
        calls.make("cluster.health", () -> cluster.health(r ->
            r.index("logs-1").level(ClusterHealthLevel.Shards).waitForStatus(HealthStatus.Green)));
    }

    private static void readIndices(OpenSearchClient client, Calls calls) {
        var indices = client.indices();
        calls.make("indices.get", () -> indices.get(r -> r.index("logs-1")));
        calls.make("indices.exists", () -> indices.exists(r -> r.index("logs-1")));
        calls.make("indices.getMapping", () -> indices.getMapping(r -> r.index("logs-1")));
        calls.make("indices.getFieldMapping", () -> indices.getFieldMapping(r -> r.index("logs-1").fields("at")));
        calls.make("indices.getSettings", () -> indices.getSettings(r -> r.index("logs-1").includeDefaults(true)));
        calls.make("indices.getAlias", () -> indices.getAlias(r -> r.index("logs-1")));
        calls.make("indices.existsAlias", () -> indices.existsAlias(r -> r.name("all")));
        calls.make("indices.stats", () -> indices.stats(r -> r.index("logs-1").level(Level.Shards)));
        calls.make("indices.segments", () -> indices.segments(r -> r.index("logs-1")));
        calls.make("indices.recovery", () -> indices.recovery(r -> r.index("logs-1").detailed(true)));
        calls.make("indices.shardStores", () -> indices.shardStores(r ->
            r.index("logs-1").status(ShardStoreStatus.All)));
        calls.make("indices.resolveIndex", () -> indices.resolveIndex(r ->
            r.name("logs*").expandWildcards(ExpandWildcard.All)));
        calls.make("indices.getDataStream", () -> indices.getDataStream());
        calls.make("indices.dataStreamsStats", () -> indices.dataStreamsStats());
        calls.make("indices.analyze", () -> indices.analyze(r -> r.text("a b")));
        calls.make("indices.validateQuery", () -> indices.validateQuery(r -> r.index("logs-1").q("a")));
    }

    private static void readCluster(OpenSearchClient client, Calls calls) {
        var cluster = client.cluster();
        calls.make("cluster.state", () -> cluster.state(r -> r.metric(ClusterStateMetric.Metadata).index("logs-1")));
        calls.make("cluster.stats", () -> cluster.stats());
        calls.make("cluster.pendingTasks", () -> cluster.pendingTasks());
        calls.make("cluster.remoteInfo", () -> cluster.remoteInfo());
        calls.make("cluster.getSettings", () -> cluster.getSettings(r -> r.includeDefaults(true)));
        calls.make("cluster.allocationExplain", () -> cluster.allocationExplain(r ->
            r.index("logs-1").shard(0).primary(true)));
        calls.make("nodes.info", () -> client.nodes().info());
        calls.make("nodes.stats", () -> client.nodes().stats());
        calls.make("nodes.usage", () -> client.nodes().usage());
        calls.make("nodes.hotThreads", () -> client.nodes().hotThreads());
        calls.make("nodes.reloadSecureSettings", () -> client.nodes().reloadSecureSettings());
        calls.make("tasks.list", () -> client.tasks().list(r -> r.detailed(true)));
        calls.make("tasks.get", () -> client.tasks().get(r -> r.taskId("m1:1")));
        calls.make("tasks.cancel", () -> client.tasks().cancel(r -> r.taskId("m1:1")));
        var dangling = client.danglingIndices();
        calls.make("danglingIndices.listDanglingIndices", () -> dangling.listDanglingIndices());
        calls.make("danglingIndices.importDanglingIndex", () -> dangling.importDanglingIndex(r ->
            r.indexUuid("none").acceptDataLoss(true)));
        calls.make("danglingIndices.deleteDanglingIndex", () -> dangling.deleteDanglingIndex(r ->
            r.indexUuid("none").acceptDataLoss(true)));
    }

    private static void readTables(OpenSearchClient client, Calls calls) {
        var cat = client.cat();
        calls.make("cat.help", () -> cat.help());
        calls.make("cat.aliases", () -> cat.aliases());
        calls.make("cat.allocation", () -> cat.allocation());
        calls.make("cat.clusterManager", () -> cat.clusterManager());
        calls.make("cat.count", () -> cat.count());
        calls.make("cat.fielddata", () -> cat.fielddata());
        calls.make("cat.health", () -> cat.health());
        calls.make("cat.indices", () -> cat.indices());
        calls.make("cat.master", () -> cat.master());
        calls.make("cat.nodeattrs", () -> cat.nodeattrs());
        calls.make("cat.nodes", () -> cat.nodes());
        calls.make("cat.pendingTasks", () -> cat.pendingTasks());
        calls.make("cat.pitSegments", () -> cat.pitSegments(r -> r.pitId(List.of("a"))));
        calls.make("cat.plugins", () -> cat.plugins());
        calls.make("cat.recovery", () -> cat.recovery());
        calls.make("cat.repositories", () -> cat.repositories());
        calls.make("cat.segments", () -> cat.segments());
        calls.make("cat.shards", () -> cat.shards());
        calls.make("cat.snapshots", () -> cat.snapshots(r -> r.repository("_all")));
        calls.make("cat.tasks", () -> cat.tasks());
        calls.make("cat.templates", () -> cat.templates());
        calls.make("cat.threadPool", () -> cat.threadPool());
    }

    private static void changeCluster(OpenSearchClient client, Calls calls) {
        var cluster = client.cluster();
        calls.make("cluster.putSettings", () -> cluster.putSettings(r -> r
            .persistent("cluster.routing.allocation.awareness.attributes", JsonData.of("zone"))
            .persistent("cluster.routing.allocation.awareness.force.zone.values", JsonData.of("a,b"))));
        calls.make("cluster.putDecommissionAwareness", () -> cluster.putDecommissionAwareness(r ->
            r.awarenessAttributeName("zone").awarenessAttributeValue("a")));
        calls.make("cluster.getDecommissionAwareness", () -> cluster.getDecommissionAwareness(r ->
            r.awarenessAttributeName("zone")));
        calls.make("cluster.deleteDecommissionAwareness", () -> cluster.deleteDecommissionAwareness());
        calls.make("cluster.putWeightedRouting", () -> cluster.putWeightedRouting(r ->
            r.attribute("zone").weights("a", "1").weights("b", "1").version(-1L)));
        calls.make("cluster.getWeightedRouting", () -> cluster.getWeightedRouting(r -> r.attribute("zone")));
        calls.make("cluster.deleteWeightedRouting", () -> cluster.deleteWeightedRouting(r -> r.version(-1L)));
        calls.make("cluster.reroute", () -> cluster.reroute(r -> r.dryRun(true).explain(true)));
        calls.make("cluster.postVotingConfigExclusions", () -> cluster.postVotingConfigExclusions(r ->
            r.nodeNames("m1")));
        calls.make("cluster.deleteVotingConfigExclusions", () -> cluster.deleteVotingConfigExclusions(r ->
            r.waitForRemoval(false)));
    }

    private static void changeIndex(OpenSearchClient client, Calls calls) {
        var indices = client.indices();
        calls.make("indices.rollover", () -> indices.rollover(r ->
            r.alias("logs").conditions(c -> c.maxAge(t -> t.time("7d")))));
        calls.make("indices.refresh", () -> indices.refresh(r -> r.index("logs-1")));
        calls.make("indices.flush", () -> indices.flush(r -> r.index("logs-1")));
        calls.make("indices.forcemerge", () -> indices.forcemerge(r -> r.index("logs-1")));
        calls.make("indices.clearCache", () -> indices.clearCache(r -> r.index("logs-1")));
        calls.make("indices.createDataStream", () -> indices.createDataStream(r -> r.name("stream")));
        calls.make("indices.deleteDataStream", () -> indices.deleteDataStream(r -> r.name("stream")));
        calls.make("indices.clone", () -> indices.clone(r -> r.index("logs-1").target("copy")));
        calls.make("indices.shrink", () -> indices.shrink(r -> r.index("logs-1").target("copy")));
        calls.make("indices.split", () -> indices.split(r -> r.index("logs-1").target("copy")));
        calls.make("indices.addBlock", () -> indices.addBlock(r ->
            r.index("logs-1").block(IndicesBlockOptions.Write)));
        calls.make("indices.close", () -> indices.close(r -> r.index("logs-1")));
        calls.make("indices.open", () -> indices.open(r -> r.index("logs-1")));
    }

    private static void deleteAll(OpenSearchClient client, Calls calls) {
        var indices = client.indices();
        calls.make("indices.deleteAlias", () -> indices.deleteAlias(r -> r.index("logs-1").name("all")));
        calls.make("indices.delete", () -> indices.delete(r -> r.index("logs-1")));
        calls.make("indices.deleteIndexTemplate", () -> indices.deleteIndexTemplate(r -> r.name("logs")));
        calls.make("indices.deleteTemplate", () -> indices.deleteTemplate(r -> r.name("old")));
        calls.make("cluster.deleteComponentTemplate", () -> client.cluster().deleteComponentTemplate(r ->
            r.name("parts")));
    }
}
