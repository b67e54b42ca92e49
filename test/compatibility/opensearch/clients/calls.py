"""Makes the calls in calls.json. Prints a line for each: its name, and 200 or the status of the error."""

import inspect
import json
import pathlib
import sys

from opensearchpy import OpenSearch
from opensearchpy.exceptions import TransportError

client = OpenSearch(sys.argv[1:])
calls = json.loads(pathlib.Path(__file__).with_name("calls.json").read_text("utf8"))
called = set()

for name, *arguments in calls:
    method = client
    for part in name.split("."):
        method = getattr(method, part, None)
    if method is None:
        # Only the client for JavaScript has this call.
        continue
    called.add(name)
    try:
        result = method(**(arguments[0] if arguments else {}))
        print(name, 404 if result is False else 200)
    except TransportError as error:
        print(name, error.status_code)

for namespace in sorted({name.split(".")[0] for name in called if "." in name}):
    for method, _ in inspect.getmembers(getattr(client, namespace), inspect.ismethod):
        name = f"{namespace}.{method}"
        if not method.startswith("_") and name not in called:
            print(name, "was not called")
