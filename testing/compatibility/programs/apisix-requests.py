# The JSON requests with which APISIX 3 loads and watches its configuration, and what it requires of the responses.
# APISIX itself needs its own build of OpenResty. Unlike APISIX, this program logs in anew for each request.
# imitates: apisix/cli/etcd.lua and apisix/core/config_etcd.lua of github.com/apache/apisix, and its library lua-resty-etcd
import base64
import http.client
import itertools
import json
import ssl
import threading
import time
import urllib.request

from compatibility.harness import CA, CERT, ENDPOINTS, KEY, PASSWORD, USER, wait_for

TLS = ssl.create_default_context(cafile=CA)
if CERT:
    TLS.load_cert_chain(CERT, KEY)


def encode(text):
    return base64.b64encode(text.encode()).decode()


PREFIX = {"key": encode("/apisix/"), "range_end": encode("/apisix0")}
# The library sends the default of each option, and enums as numbers.
RANGE_DEFAULTS = dict.fromkeys(["serializable", "keys_only", "count_only"], False) | dict.fromkeys(
    ["limit", "revision", "sort_order", "sort_target", "min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"], 0)  # fmt: skip


def send(url, message=None, **headers):
    data = None if message is None else json.dumps(message).encode()
    headers["User-Agent"] = "lua-resty-http/0.16.1 (Lua) ngx_lua/10023"
    return urllib.request.urlopen(urllib.request.Request(url, data, headers), timeout=50, context=TLS)


def call(method, message, endpoint=ENDPOINTS[0]):
    headers = {}
    if USER:
        headers["Authorization"] = json.load(send(f"{endpoint}/v3/auth/authenticate", {"name": USER, "password": PASSWORD}))["token"]
    return send(f"{endpoint}/v3/{method}", message, **headers)


class Worker(threading.Thread):
    """Keeps a copy of the configuration with one watch. It ends at a response for which APISIX raises a Lua error."""

    def __init__(self):
        super().__init__(daemon=True)
        self.values, self.revision, self.watching = {}, None, False

    def run(self):
        for endpoint in itertools.cycle(ENDPOINTS):
            try:
                if self.revision is None:
                    self.load(endpoint)
                self.watch(endpoint)
            except (OSError, http.client.HTTPException) as error:
                print("reconnecting after", error)
            self.watching = False
            time.sleep(1)

    def load(self, endpoint):
        response = json.load(call("kv/range", PREFIX | RANGE_DEFAULTS, endpoint))
        self.values = {kv["key"]: kv["value"] for kv in response["kvs"]}
        self.revision = int(response["header"]["revision"])

    def watch(self, endpoint):
        with call("watch", {"create_request": PREFIX | {"start_revision": self.revision + 1}}, endpoint) as stream:
            for response in map(json.loads, stream):
                if "error" in response:
                    return
                result = response["result"]
                if result.get("canceled"):
                    if "compact_revision" in result:
                        self.revision = None
                    return
                if result.get("created"):
                    self.watching = True
                    continue
                assert "events" in result, f"APISIX cannot handle a response without events: {result}"
                for event in result["events"]:
                    self.values[event["kv"]["key"]] = event["kv"].get("value")
                self.revision = int(result["header"]["revision"])

    def wait_until(self, description, condition):
        wait_for(description, lambda: condition() or not self.is_alive())
        assert self.is_alive(), "the worker has failed"


def add_and_delete_route(worker, name):
    key, value = encode(f"/apisix/routes/{name}"), encode(json.dumps({"id": name, "uri": f"/{name}"}))
    worker.wait_until("the worker watches", lambda: worker.watching)
    call("kv/put", {"key": key, "value": value, "prev_kv": True}).read()
    worker.wait_until("the route is added", lambda: worker.values.get(key) == value)
    assert json.load(call("kv/deleterange", {"key": key}))["deleted"] == "1"
    worker.wait_until("the route is deleted", lambda: worker.values.get(key) is None)


for url in ENDPOINTS:
    major, minor, _ = map(int, json.load(send(f"{url}/version"))["etcdcluster"].split("."))
    assert (major, minor) >= (3, 4)
for directory in ("routes", "upstreams", "ssls"):
    assert b"error" not in call("kv/put", {"key": encode(f"/apisix/{directory}/"), "value": encode("init_dir")}).read()
worker = Worker()
worker.start()
add_and_delete_route(worker, "first")
print("passed: routes are loaded and watched")

input("compact\n")
add_and_delete_route(worker, "compacted")
print("passed: also after a compaction")

input("compact\n")
input("stop\n")
add_and_delete_route(worker, "stopped")
print("passed: after a stop")

input("restart\n")
add_and_delete_route(worker, "killed")
print("passed: and after the restart")
