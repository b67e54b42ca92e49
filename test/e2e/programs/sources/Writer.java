import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Map;
import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.impl.auth.BasicCredentialsProvider;
import org.apache.hc.client5.http.impl.nio.PoolingAsyncClientConnectionManagerBuilder;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.ssl.SSLContexts;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;

/** Uses opensearch-java with a user and a password, which it sends only after a challenge. */
final class Writer {
    public static void main(String[] args) throws Exception {
        var host = HttpHost.create(System.getenv("NODE_URL"));
        var credentials = new BasicCredentialsProvider();
        var password = System.getenv("PASSWORD").toCharArray();
        credentials.setCredentials(new AuthScope(host), new UsernamePasswordCredentials("shop", password));
        var trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null);
        var authority = Files.newInputStream(Path.of(System.getenv("CA_FILE")));
        trusted.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(authority));
        var tls = new DefaultClientTlsStrategy(SSLContexts.custom().loadTrustMaterial(trusted, null).build());
        var connections = PoolingAsyncClientConnectionManagerBuilder.create().setTlsStrategy(tls).build();
        try (var transport = ApacheHttpClient5TransportBuilder.builder(host)
                .setHttpClientConfigCallback(builder ->
                    builder.setDefaultCredentialsProvider(credentials).setConnectionManager(connections))
                .build()) {
            var client = new OpenSearchClient(transport);
            client.info();
            client.indices().create(r -> r.index("shop-java"));
            for (var id : new String[] {"1", "2"})
                client.index(r -> r.index("shop-java").id(id).document(Map.of("note", "paid")));
            client.delete(r -> r.index("shop-java").id("2"));
            client.indices().refresh(r -> r.index("shop-java"));
            System.out.println(client.search(r -> r.index("shop-java"), Map.class).hits().hits().size());
            System.out.println(client.indices().delete(r -> r.index("shop-java")).acknowledged());
        }
    }
}
