"""Loads JSON lines from standard input with the bulk helper, then searches them.

usage: load.py INDEX WORD URL...

Prints a JSON line for each acknowledged document, and one with the hits of the search.
The client has its default retries and timeouts.
"""

import json
import sys

from opensearchpy import OpenSearch, helpers

index, word, *urls = sys.argv[1:]
client = OpenSearch(urls)
documents = map(json.loads, sys.stdin.buffer)
actions = ({"_index": index, "_id": one["name"], "_source": one} for one in documents)

for _, item in helpers.streaming_bulk(client, actions):
    print(json.dumps({"acknowledged": item["index"]["_id"]}), flush=True)

body = {"query": {"match": {"description": word}}, "size": 10000}
hits = client.search(index=index, body=body)["hits"]["hits"]
print(json.dumps({"found": [hit["_id"] for hit in hits]}))
