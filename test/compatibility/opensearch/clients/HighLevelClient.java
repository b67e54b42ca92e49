import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.http.HttpHost;
import org.opensearch.OpenSearchStatusException;
import org.opensearch.action.admin.cluster.health.ClusterHealthRequest;
import org.opensearch.action.admin.cluster.node.tasks.list.ListTasksRequest;
import org.opensearch.action.admin.cluster.settings.ClusterGetSettingsRequest;
import org.opensearch.action.admin.cluster.settings.ClusterUpdateSettingsRequest;
import org.opensearch.action.admin.indices.alias.Alias;
import org.opensearch.action.admin.indices.alias.IndicesAliasesRequest;
import org.opensearch.action.admin.indices.alias.IndicesAliasesRequest.AliasActions;
import org.opensearch.action.admin.indices.alias.get.GetAliasesRequest;
import org.opensearch.action.admin.indices.cache.clear.ClearIndicesCacheRequest;
import org.opensearch.action.admin.indices.delete.DeleteIndexRequest;
import org.opensearch.action.admin.indices.flush.FlushRequest;
import org.opensearch.action.admin.indices.forcemerge.ForceMergeRequest;
import org.opensearch.action.admin.indices.open.OpenIndexRequest;
import org.opensearch.action.admin.indices.refresh.RefreshRequest;
import org.opensearch.action.admin.indices.settings.get.GetSettingsRequest;
import org.opensearch.action.admin.indices.settings.put.UpdateSettingsRequest;
import org.opensearch.action.admin.indices.template.delete.DeleteIndexTemplateRequest;
import org.opensearch.action.admin.indices.validate.query.ValidateQueryRequest;
import org.opensearch.action.index.IndexRequest;
import org.opensearch.action.search.SearchRequest;
import org.opensearch.client.RequestOptions;
import org.opensearch.client.ResponseException;
import org.opensearch.client.RestClient;
import org.opensearch.client.RestHighLevelClient;
import org.opensearch.client.cluster.RemoteInfoRequest;
import org.opensearch.client.indices.AnalyzeRequest;
import org.opensearch.client.indices.CloseIndexRequest;
import org.opensearch.client.indices.ComponentTemplatesExistRequest;
import org.opensearch.client.indices.ComposableIndexTemplateExistRequest;
import org.opensearch.client.indices.CreateDataStreamRequest;
import org.opensearch.client.indices.CreateIndexRequest;
import org.opensearch.client.indices.DataStreamsStatsRequest;
import org.opensearch.client.indices.DeleteComponentTemplateRequest;
import org.opensearch.client.indices.DeleteComposableIndexTemplateRequest;
import org.opensearch.client.indices.DeleteDataStreamRequest;
import org.opensearch.client.indices.DeleteAliasRequest;
import org.opensearch.client.indices.GetComponentTemplatesRequest;
import org.opensearch.client.indices.GetComposableIndexTemplateRequest;
import org.opensearch.client.indices.GetDataStreamRequest;
import org.opensearch.client.indices.GetFieldMappingsRequest;
import org.opensearch.client.indices.GetIndexRequest;
import org.opensearch.client.indices.GetIndexTemplatesRequest;
import org.opensearch.client.indices.GetMappingsRequest;
import org.opensearch.client.indices.IndexTemplatesExistRequest;
import org.opensearch.client.indices.PutComponentTemplateRequest;
import org.opensearch.client.indices.PutComposableIndexTemplateRequest;
import org.opensearch.client.indices.PutIndexTemplateRequest;
import org.opensearch.client.indices.PutMappingRequest;
import org.opensearch.client.indices.ResizeRequest;
import org.opensearch.client.indices.SimulateIndexTemplateRequest;
import org.opensearch.client.indices.rollover.RolloverRequest;
import org.opensearch.client.tasks.CancelTasksRequest;
import org.opensearch.client.tasks.GetTaskRequest;
import org.opensearch.client.tasks.TaskId;
import org.opensearch.cluster.metadata.ComponentTemplate;
import org.opensearch.cluster.metadata.ComposableIndexTemplate;
import org.opensearch.cluster.metadata.Template;
import org.opensearch.common.settings.Settings;
import org.opensearch.common.unit.TimeValue;

/** Makes every call of OpenSearch's high-level REST client that concerns the cluster. */
final class HighLevelClient {
    private static final RequestOptions OPTIONS = RequestOptions.DEFAULT;

    public static void main(String[] urls) throws Exception {
        var hosts = new HttpHost[urls.length];
        for (int i = 0; i < urls.length; i++) hosts[i] = HttpHost.create(urls[i]);
        try (var client = new RestHighLevelClient(RestClient.builder(hosts))) {
            var calls = new Calls(HighLevelClient::statusOf);
            calls.make("info", () -> client.info(OPTIONS));
            calls.make("ping", () -> client.ping(OPTIONS));
            createIndex(client, calls);
            readIndices(client, calls);
            callCluster(client, calls);
            changeIndex(client, calls);
            deleteAll(client, calls);
            calls.make("index", () -> client.index(new IndexRequest("logs-1").source("id", "a"), OPTIONS));
            calls.make("search", () -> client.search(new SearchRequest("logs-1"), OPTIONS));
            calls.addMissing("cluster", client.cluster());
            calls.addMissing("indices", client.indices());
            calls.addMissing("tasks", client.tasks());
        }
    }

    private static Integer statusOf(Object result) {
        if (result instanceof OpenSearchStatusException error) return error.status().getStatus();
        if (result instanceof ResponseException error) return error.getResponse().getStatusLine().getStatusCode();
        return Optional.empty().equals(result) || Boolean.FALSE.equals(result) ? 404 : null;
    }

    private static void createIndex(RestHighLevelClient client, Calls calls) {
        var cluster = client.cluster();
        var indices = client.indices();
        var parts = new Template(Settings.builder().put("index.number_of_shards", 2).build(), null, null);
        calls.make("cluster.putComponentTemplate", () -> cluster.putComponentTemplate(
            new PutComponentTemplateRequest().name("parts").componentTemplate(new ComponentTemplate(parts, 1L, null)),
            OPTIONS));
        calls.make("cluster.getComponentTemplate", () ->
            cluster.getComponentTemplate(new GetComponentTemplatesRequest("parts"), OPTIONS));
        calls.make("cluster.existsComponentTemplate", () ->
            cluster.existsComponentTemplate(new ComponentTemplatesExistRequest("parts"), OPTIONS));
        var template = new ComposableIndexTemplate(List.of("logs-*"), null, List.of("parts"), 1L, 1L, Map.of());
        calls.make("indices.putIndexTemplate", () -> indices.putIndexTemplate(
            new PutComposableIndexTemplateRequest().name("logs").indexTemplate(template), OPTIONS));
        calls.make("indices.getIndexTemplate", () ->
            indices.getIndexTemplate(new GetComposableIndexTemplateRequest("logs"), OPTIONS));
        calls.make("indices.existsIndexTemplate", () ->
            indices.existsIndexTemplate(new ComposableIndexTemplateExistRequest("logs"), OPTIONS));
        calls.make("indices.simulateIndexTemplate", () ->
            indices.simulateIndexTemplate(new SimulateIndexTemplateRequest("logs-1"), OPTIONS));
        calls.make("indices.putTemplate", () -> indices.putTemplate(
            new PutIndexTemplateRequest("old").patterns(List.of("old-*")).settings(Map.of("number_of_shards", 1)),
            OPTIONS));
        calls.make("indices.getTemplate", () ->
            indices.getIndexTemplate(new GetIndexTemplatesRequest("old"), OPTIONS));
        calls.make("indices.existsTemplate", () ->
            indices.existsTemplate(new IndexTemplatesExistRequest("old"), OPTIONS));
        calls.make("indices.create", () -> indices.create(
            new CreateIndexRequest("logs-1")
                .settings(Map.of("number_of_replicas", 1))
                .mapping(Map.of("properties", Map.of("at", Map.of("type", "date"))))
                .alias(new Alias("logs").writeIndex(true)),
            OPTIONS));
        calls.make("indices.putMapping", () -> indices.putMapping(
            new PutMappingRequest("logs-1").source(Map.of("properties", Map.of("id", Map.of("type", "keyword")))),
            OPTIONS));
        calls.make("indices.putSettings", () -> indices.putSettings(
            new UpdateSettingsRequest("logs-1").settings(Map.of("refresh_interval", "5s")), OPTIONS));
        calls.make("indices.updateAliases", () -> indices.updateAliases(
            new IndicesAliasesRequest().addAliasAction(AliasActions.add().index("logs-1").alias("all")), OPTIONS));
        calls.make("cluster.health", () ->
            cluster.health(new ClusterHealthRequest("logs-1").waitForGreenStatus(), OPTIONS));
    }

    private static void readIndices(RestHighLevelClient client, Calls calls) {
        var indices = client.indices();
        calls.make("indices.get", () -> indices.get(new GetIndexRequest("logs-1"), OPTIONS));
        calls.make("indices.exists", () -> indices.exists(new GetIndexRequest("logs-1"), OPTIONS));
        calls.make("indices.getMapping", () ->
            indices.getMapping(new GetMappingsRequest().indices("logs-1"), OPTIONS));
        calls.make("indices.getFieldMapping", () ->
            indices.getFieldMapping(new GetFieldMappingsRequest().indices("logs-1").fields("at"), OPTIONS));
        calls.make("indices.getSettings", () ->
            indices.getSettings(new GetSettingsRequest().indices("logs-1").includeDefaults(true), OPTIONS));
        calls.make("indices.getAlias", () -> indices.getAlias(new GetAliasesRequest("all"), OPTIONS));
        calls.make("indices.existsAlias", () -> indices.existsAlias(new GetAliasesRequest("all"), OPTIONS));
        calls.make("indices.getDataStream", () -> indices.getDataStream(new GetDataStreamRequest("*"), OPTIONS));
        calls.make("indices.dataStreamsStats", () ->
            indices.dataStreamsStats(new DataStreamsStatsRequest(), OPTIONS));
        calls.make("indices.analyze", () ->
            indices.analyze(AnalyzeRequest.withGlobalAnalyzer("standard", "a b"), OPTIONS));
        calls.make("indices.validateQuery", () ->
            indices.validateQuery(new ValidateQueryRequest("logs-1"), OPTIONS));
    }

    private static void callCluster(RestHighLevelClient client, Calls calls) {
        var cluster = client.cluster();
        var tasks = client.tasks();
        calls.make("cluster.putSettings", () -> cluster.putSettings(
            new ClusterUpdateSettingsRequest().persistentSettings(Map.of("cluster.max_shards_per_node", 5000)),
            OPTIONS));
        calls.make("cluster.getSettings", () ->
            cluster.getSettings(new ClusterGetSettingsRequest().includeDefaults(true), OPTIONS));
        calls.make("cluster.remoteInfo", () -> cluster.remoteInfo(new RemoteInfoRequest(), OPTIONS));
        calls.make("tasks.list", () -> tasks.list(new ListTasksRequest().setDetailed(true), OPTIONS));
        calls.make("tasks.get", () -> tasks.get(new GetTaskRequest("m1", 1), OPTIONS));
        calls.make("tasks.cancel", () -> tasks.cancel(
            new CancelTasksRequest.Builder().withTaskId(new TaskId("m1:1")).build(), OPTIONS));
    }

    private static void changeIndex(RestHighLevelClient client, Calls calls) {
        var indices = client.indices();
        calls.make("indices.rollover", () -> indices.rollover(
            new RolloverRequest("logs", null).addMaxIndexAgeCondition(TimeValue.timeValueHours(1)), OPTIONS));
        calls.make("indices.refresh", () -> indices.refresh(new RefreshRequest("logs-1"), OPTIONS));
        calls.make("indices.flush", () -> indices.flush(new FlushRequest("logs-1"), OPTIONS));
        calls.make("indices.forcemerge", () -> indices.forcemerge(new ForceMergeRequest("logs-1"), OPTIONS));
        calls.make("indices.clearCache", () -> indices.clearCache(new ClearIndicesCacheRequest("logs-1"), OPTIONS));
        calls.make("indices.createDataStream", () ->
            indices.createDataStream(new CreateDataStreamRequest("stream"), OPTIONS));
        calls.make("indices.deleteDataStream", () ->
            indices.deleteDataStream(new DeleteDataStreamRequest("stream"), OPTIONS));
        calls.make("indices.clone", () -> indices.clone(new ResizeRequest("copy", "logs-1"), OPTIONS));
        calls.make("indices.shrink", () -> indices.shrink(new ResizeRequest("copy", "logs-1"), OPTIONS));
        var split = new ResizeRequest("copy", "logs-1");
        split.setSettings(Settings.builder().put("index.number_of_shards", 4).build());
        calls.make("indices.split", () -> indices.split(split, OPTIONS));
        calls.make("indices.close", () -> indices.close(new CloseIndexRequest("logs-1"), OPTIONS));
        calls.make("indices.open", () -> indices.open(new OpenIndexRequest("logs-1"), OPTIONS));
    }

    private static void deleteAll(RestHighLevelClient client, Calls calls) {
        var indices = client.indices();
        calls.make("indices.deleteAlias", () ->
            indices.deleteAlias(new DeleteAliasRequest("logs-1", "all"), OPTIONS));
        calls.make("indices.delete", () -> indices.delete(new DeleteIndexRequest("logs-1"), OPTIONS));
        calls.make("indices.deleteIndexTemplate", () ->
            indices.deleteIndexTemplate(new DeleteComposableIndexTemplateRequest("logs"), OPTIONS));
        calls.make("indices.deleteTemplate", () ->
            indices.deleteTemplate(new DeleteIndexTemplateRequest("old"), OPTIONS));
        calls.make("cluster.deleteComponentTemplate", () ->
            client.cluster().deleteComponentTemplate(new DeleteComponentTemplateRequest("parts"), OPTIONS));
    }
}
