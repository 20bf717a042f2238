# Python's etcd3. A client uses one member, and asks for a token only when it is created. With protobuf 4 the package does not load,
# with tenacity 7 it cannot wait for a lock.
# needs: etcd3==0.12.0 protobuf==3.20.3 tenacity==6.1.0
import os
import queue
from urllib.parse import urlsplit

import etcd3


def connect(endpoint=0):
    at = urlsplit(os.environ["ETCDCTL_ENDPOINTS"].split(",")[endpoint])
    variables = {"ca_cert": "CACERT", "cert_cert": "CERT", "cert_key": "KEY", "user": "USER", "password": "PASSWORD"}
    secrets = {k: os.environ.get("ETCDCTL_" + v) for k, v in variables.items()}
    # Without this a new client shares the reconnect delay of an earlier client that met a closed port.
    apart = [("grpc.use_local_subchannel_pool", 1)]
    return etcd3.client(at.hostname, at.port, timeout=20, grpc_options=apart, **secrets)


client = connect()
client.put("a/1", "one")
client.put("a/2", "two")
assert client.get("a/1")[0] == b"one"
assert [value for value, _ in client.get_prefix("a/", sort_order="descend")] == [b"two", b"one"]
assert client.delete("a/2") and client.get("a/2") == (None, None)
print("passed: KV")

t = client.transactions
assert client.transaction([t.value("a/1") == "one", t.version("a/1") == 1], [t.put("a/1", "uno")], [])[0]
taken, answers = client.transaction([t.create("a/1") == 0], [], [t.get("a/1")])
assert not taken and answers[0][0][0] == b"uno"
print("passed: transactions")

events = queue.Queue()
watch = client.add_watch_prefix_callback("w/", events.put)
client.put("w/1", "seen")
assert events.get(timeout=20).events[0].value == b"seen"
client.cancel_watch(watch)
print("passed: watch")

lease = client.lease(600)
client.put("l/1", "leased", lease)
assert 590 < lease.refresh()[0].TTL <= 600 and lease.keys == [b"l/1"]
lock = client.lock("job", ttl=600)
assert lock.acquire(timeout=20) and not client.lock("job").acquire(timeout=1)
print("passed: lease, lock")

print("restart")
input()

client = connect(-1)
lease.etcd_client = lock.etcd_client = client
assert client.get("a/1")[0] == b"uno" and lock.is_acquired() and lock.release()
lease.revoke()
assert client.get("l/1") == (None, None)
print("passed: lease and lock outlive the restart")

assert len(list(client.members)) == len(os.environ["ETCDCTL_ENDPOINTS"].split(","))
assert client.status().leader.id
if "ETCDCTL_USER" not in os.environ:  # these two calls send no token
    assert client.hash() and not list(client.list_alarms())
client.defragment()
with open("snapshot", "wb") as file:
    client.snapshot(file)
assert os.path.getsize("snapshot") > 0
print("passed: members, status, snapshot, defragmentation")
