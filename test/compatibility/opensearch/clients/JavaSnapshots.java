import org.apache.hc.core5.http.HttpHost;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.opensearch._types.OpenSearchException;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;

/** Creates, lists, restores and deletes a snapshot of the index `books` with opensearch-java. */
final class JavaSnapshots {
    public static void main(String[] urls) throws Exception {
        var builder = ApacheHttpClient5TransportBuilder.builder(HttpHost.create(urls[0]));
        try (var transport = builder.build()) {
            run(new OpenSearchClient(transport));
        }
    }

    private static void run(OpenSearchClient client) throws Exception {
        var api = client.snapshot();
        api.createRepository(r -> r.name("java").type("fs").settings(s -> s.location("java")));
        print("repository", api.getRepository(r -> r.name("java")).get("java").type());
        print("verified", api.verifyRepository(r -> r.repository("java")).nodes().size());
        var created = api.create(
            r -> r.repository("java").snapshot("first").indices("books").waitForCompletion(true));
        print("created", created.snapshot().state());
        var listed = api.get(r -> r.repository("java").snapshot("_all"));
        print("listed", listed.snapshots().get(0).snapshot());
        var status = api.status(r -> r.repository("java").snapshot("first"));
        print("stored", status.snapshots().get(0).shardsStats().done());
        var restored = api.restore(r -> r.repository("java").snapshot("first")
            .renamePattern("(.+)").renameReplacement("java-$1").waitForCompletion(true));
        print("restored", restored.snapshot().shards().successful());
        print("documents", client.count(r -> r.index("java-books")).count());
        api.delete(r -> r.repository("java").snapshot("first"));
        try {
            api.get(r -> r.repository("java").snapshot("first"));
        } catch (OpenSearchException error) {
            print("deleted", error.status());
        }
        api.cleanupRepository(r -> r.repository("java"));
        api.deleteRepository(r -> r.name("java"));
    }

    private static void print(String step, Object result) {
        System.out.println(step + " " + result);
    }
}
