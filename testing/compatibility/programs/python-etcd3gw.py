# OpenStack's etcd3gw, a client of the JSON gateway. It parses each HTTP chunk of a watch on its own (etcd#11372).
# It uses one member, and cannot log in by itself.
# needs: etcd3gw==2.7.0
import base64
import os
import queue
from urllib.parse import urlsplit

import etcd3gw
from etcd3gw.watch import Watcher


def connect(endpoint=0):
    at = urlsplit(os.environ["ETCDCTL_ENDPOINTS"].split(",")[endpoint])
    files = {k: os.environ.get("ETCDCTL_" + v) for k, v in {"ca_cert": "CACERT", "cert_cert": "CERT", "cert_key": "KEY"}.items()}
    client = etcd3gw.client(host=at.hostname, port=at.port, protocol=at.scheme, timeout=20, **files)
    client.session.trust_env = False  # REQUESTS_CA_BUNDLE would replace ca_cert
    if "ETCDCTL_USER" in os.environ:
        login = {"name": os.environ["ETCDCTL_USER"], "password": os.environ["ETCDCTL_PASSWORD"]}
        client.session.headers["Authorization"] = client.post(client.get_url("/auth/authenticate"), json=login)["token"]
    return client


client = connect()
assert client.create("a/1", "one") and not client.create("a/1", "again")
assert client.replace("a/1", "one", "uno") and client.get("a/1") == [b"uno"]
client.put("a/2", "two")
assert [value for value, _ in client.get_prefix("a/")] == [b"uno", b"two"]
assert client.delete("a/2") and client.get("a/2") == []
print("passed: KV, transactions")

past, live = [200] * 100, [1_000, 17_000, 100_000] + [1_000_000] * 5
for i, size in enumerate(past):
    client.put(f"w/a{i:03}", "v" * size)
events = queue.Queue()
watcher = Watcher(client, "w/", events.put, range_end="w0", start_revision=1, prev_kv=True)
try:
    for i, size in enumerate(live):
        client.put(f"w/b{i:03}", "v" * size)
    client.delete_prefix("w/")
    for size in past + live:
        assert events.get(timeout=20)["kv"]["value"] == b"v" * size
    for size in past + live:
        assert base64.b64decode(events.get(timeout=20)["prev_kv"]["value"]) == b"v" * size
finally:
    watcher.stop()
print("passed: watch responses of up to 5 MB")

lease = client.lease(600)
client.put("l/1", "leased", lease)
assert lease.refresh() == 600 and lease.keys() == [b"l/1"]
lock = client.lock("job", ttl=600)
assert lock.acquire() and not client.lock("job").acquire()

print("restart")
input()

client = lease.client = lock.client = connect(-1)
assert lock.is_acquired() and lock.release()
assert client.get("l/1") == [b"leased"] and lease.revoke() and client.get("l/1") == []
print("passed: lease and lock outlive the restart")

assert len(client.members()) == len(os.environ["ETCDCTL_ENDPOINTS"].split(",")) and client.status()["leader"]
print("passed: members, status")
