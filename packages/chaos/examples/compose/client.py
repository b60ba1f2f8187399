#!/usr/bin/env python3
"""A client for the workload `set` on etcd: each element is a key under the name of its set."""
import base64, json, os, sys, urllib.request

URL = f"http://{os.environ['CHAOS_HOST']}:{os.environ['CHAOS_PORT']}/v3/kv/"
TIMEOUT = int(os.environ["CHAOS_TIMEOUT_MS"]) / 2000
# With STALE_READS=1 a member answers reads by itself, even while it is cut off.
STALE = os.environ.get("STALE_READS") == "1"
http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(method, **request):
    with http.open(URL + method, json.dumps(request).encode(), TIMEOUT) as response:
        return json.load(response)


def encode(text):
    return base64.b64encode(text.encode()).decode()


def perform(op):
    name = op["key"]
    if op["f"] == "add":
        call("put", key=encode(f"{name}/{op['value']}"), value=encode(str(op["value"])))
        return {"type": "ok"}
    found = call("range", key=encode(name + "/"), range_end=encode(name + "0"), serializable=STALE)
    return {"type": "ok", "value": [int(base64.b64decode(kv["value"])) for kv in found.get("kvs", [])]}


for line in sys.stdin:
    op = json.loads(line)
    try:
        answer = perform(op)
    except OSError as error:
        # An add may have taken effect, unless it was never sent. A read changes nothing.
        refused = isinstance(getattr(error, "reason", None), ConnectionRefusedError)
        answer = {"type": "fail" if refused or op["f"] == "read" else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
