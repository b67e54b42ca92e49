"""Runs OpenSearch Benchmark with a small workload, which it writes to the current folder."""

import json
import os
import sys
from pathlib import Path

from osbenchmark import actor, benchmark

COUNT = 1000


def search(name, hits_count, body, **options):
    """Returns an operation that fails unless it finds this number of hits."""
    assertions = [{"property": "hits", "condition": "==", "value": hits_count}]
    checks = {"detailed-results": True, "assertions": assertions}
    return {"name": name, "operation-type": "search", "body": body, **checks, **options}


operations = [
    {"operation-type": "delete-index"},
    {"operation-type": "create-index"},
    {"operation-type": "cluster-health", "request-params": {"wait_for_status": "yellow"}},
    {"operation-type": "bulk", "bulk-size": 100},
    {"operation-type": "refresh"},
    {"operation-type": "force-merge"},
    search("term", COUNT // 10, {"query": {"term": {"zone": 3}}}),
    search("zones", COUNT, {"size": 0, "aggs": {"zones": {"terms": {"field": "zone"}}}}),
    search("scroll", COUNT, {"query": {"match_all": {}}}, pages=5, **{"results-per-page": 300}),
]
workload = {
    "version": 2,
    "indices": [{"name": "rides"}],
    "corpora": [
        {"name": "rides", "documents": [{"source-file": "rides.json", "document-count": COUNT}]}
    ],
    "schedule": [{"operation": operation} for operation in operations],
}
Path("workload.json").write_text(json.dumps(workload, indent=2))
Path("rides.json").write_text("".join(json.dumps({"zone": n % 10}) + "\n" for n in range(COUNT)))

sys.argv[1:] = [
    "run",
    "--offline",
    "--pipeline=benchmark-only",
    "--on-error=abort",
    "--enable-assertions",
    "--results-file=results.md",
    f"--workload-path={Path.cwd()}",
    f"--target-hosts={os.environ['NODE_URL']}",
]
# Its processes then communicate through pipes, and listen on no network interface.
actor.use_offline_actor_system()
benchmark.main()
