"""Creates, lists, restores and deletes a snapshot of the index `books` with opensearch-py."""
import sys

from opensearchpy import NotFoundError, OpenSearch

client = OpenSearch(sys.argv[1:], timeout=60)
api = client.snapshot
repository = {"repository": "python"}
snapshot = {**repository, "snapshot": "first"}

api.create_repository(**repository, body={"type": "fs", "settings": {"location": "python"}})
print("repository", api.get_repository(**repository)["python"]["type"])
print("verified", len(api.verify_repository(**repository)["nodes"]))
created = api.create(**snapshot, body={"indices": "books"}, wait_for_completion=True)
print("created", created["snapshot"]["state"])
print("listed", api.get(**repository, snapshot="_all")["snapshots"][0]["snapshot"])
print("stored", api.status(**snapshot)["snapshots"][0]["shards_stats"]["done"])
renaming = {"rename_pattern": "(.+)", "rename_replacement": "python-$1"}
restored = api.restore(**snapshot, body=renaming, wait_for_completion=True)
print("restored", restored["snapshot"]["shards"]["successful"])
print("documents", client.count(index="python-books")["count"])
api.delete(**snapshot)
try:
    api.get(**snapshot)
except NotFoundError as error:
    print("deleted", error.status_code)
api.cleanup_repository(**repository)
api.delete_repository(**repository)
