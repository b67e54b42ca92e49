"""Uses opensearch-py with a user and a password."""

import os

from opensearchpy import OpenSearch, helpers

client = OpenSearch(
    os.environ["NODE_URL"],
    http_auth=("shop", os.environ["PASSWORD"]),
    ca_certs=os.environ["CA_FILE"],
)
client.info()
client.indices.create(index="shop-python")
helpers.bulk(client, [{"_index": "shop-python", "_id": n, "n": n} for n in range(2)])
client.delete(index="shop-python", id=1, refresh=True)
print(len(list(helpers.scan(client, index="shop-python"))))
print(str(client.indices.delete(index="shop-python")["acknowledged"]).lower())
