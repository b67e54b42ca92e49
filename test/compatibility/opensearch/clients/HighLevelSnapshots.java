import static org.opensearch.client.RequestOptions.DEFAULT;

import java.util.Map;
import org.apache.http.HttpHost;
import org.opensearch.OpenSearchStatusException;
import org.opensearch.action.admin.cluster.repositories.cleanup.CleanupRepositoryRequest;
import org.opensearch.action.admin.cluster.repositories.delete.DeleteRepositoryRequest;
import org.opensearch.action.admin.cluster.repositories.get.GetRepositoriesRequest;
import org.opensearch.action.admin.cluster.repositories.put.PutRepositoryRequest;
import org.opensearch.action.admin.cluster.repositories.verify.VerifyRepositoryRequest;
import org.opensearch.action.admin.cluster.snapshots.create.CreateSnapshotRequest;
import org.opensearch.action.admin.cluster.snapshots.delete.DeleteSnapshotRequest;
import org.opensearch.action.admin.cluster.snapshots.get.GetSnapshotsRequest;
import org.opensearch.action.admin.cluster.snapshots.restore.RestoreSnapshotRequest;
import org.opensearch.action.admin.cluster.snapshots.status.SnapshotsStatusRequest;
import org.opensearch.client.RestClient;
import org.opensearch.client.RestHighLevelClient;
import org.opensearch.client.core.CountRequest;

/** The steps of JavaSnapshots with the high-level client, which also sends all default values. */
final class HighLevelSnapshots {
    public static void main(String[] urls) throws Exception {
        try (var client = new RestHighLevelClient(RestClient.builder(HttpHost.create(urls[0])))) {
            run(client);
        }
    }

    private static void run(RestHighLevelClient client) throws Exception {
        var api = client.snapshot();
        var names = new String[] {"first"};
        var put = new PutRepositoryRequest("high").type("fs").settings(Map.of("location", "high"));
        api.createRepository(put, DEFAULT);
        var found = api.getRepository(new GetRepositoriesRequest(new String[] {"high"}), DEFAULT);
        print("repository", found.repositories().get(0).type());
        var verified = api.verifyRepository(new VerifyRepositoryRequest("high"), DEFAULT);
        print("verified", verified.getNodes().size());
        var create = new CreateSnapshotRequest("high", "first").indices("books");
        var created = api.create(create.waitForCompletion(true), DEFAULT);
        print("created", created.getSnapshotInfo().state());
        var listed = api.get(new GetSnapshotsRequest("high"), DEFAULT);
        print("listed", listed.getSnapshots().get(0).snapshotId().getName());
        var status = api.status(new SnapshotsStatusRequest("high", names), DEFAULT);
        print("stored", status.getSnapshots().get(0).getShardsStats().getDoneShards());
        var restore = new RestoreSnapshotRequest("high", "first")
            .renamePattern("(.+)").renameReplacement("high-$1").waitForCompletion(true);
        print("restored", api.restore(restore, DEFAULT).getRestoreInfo().successfulShards());
        print("documents", client.count(new CountRequest("high-books"), DEFAULT).getCount());
        api.delete(new DeleteSnapshotRequest("high", "first"), DEFAULT);
        try {
            api.get(new GetSnapshotsRequest("high", names), DEFAULT);
        } catch (OpenSearchStatusException error) {
            print("deleted", error.status().getStatus());
        }
        api.cleanupRepository(new CleanupRepositoryRequest("high"), DEFAULT);
        api.deleteRepository(new DeleteRepositoryRequest("high"), DEFAULT);
    }

    private static void print(String step, Object result) {
        System.out.println(step + " " + result);
    }
}
