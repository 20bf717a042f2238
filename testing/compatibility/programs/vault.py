"""Two Vault servers share the store as their storage backend, and elect the active one with its locks."""
# needs: conda-forge::vault==2.0.1

import json

from compatibility.harness import CA, CERT, ENDPOINTS, KEY, PASSWORD, USER, free_port, http, kill, restart_members, start, wait_for, write

storage = {"address": ",".join(ENDPOINTS), "ha_enabled": "true", "sync": "false"}
if CA:
    storage |= {"tls_ca_file": CA, "tls_cert_file": CERT, "tls_key_file": KEY, "username": USER, "password": PASSWORD}
servers, token = {}, ""


def call(address, path, body=None):
    return json.loads(http(f"http://{address}/v1/{path}", body, X_Vault_Token=token) or "{}")


def active():
    """Waits until a server is active, and returns its address."""
    return wait_for("a server is active", lambda: next((each for each in servers if call(each, "sys/leader")["is_self"]), None))


for name in "first", "second":
    address, cluster_address = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    config = {"storage": {"etcd": storage}, "api_addr": f"http://{address}", "cluster_addr": f"https://{cluster_address}", "disable_mlock": True,
              "listener": {"tcp": {"address": address, "cluster_address": cluster_address, "tls_disable": True}}}  # fmt: skip
    servers[address] = start(name, "vault", "server", "-config", write(f"{name}.json", config))
    if not wait_for(f"{name} responds", lambda: call(address, "sys/init"))["initialized"]:
        credentials = call(address, "sys/init", {"secret_shares": 1, "secret_threshold": 1})
        token = credentials["root_token"]
    assert not call(address, "sys/unseal", {"key": credentials["keys"][0]})["sealed"]

wait_for("the secrets engine is mounted", lambda: call(active(), "sys/mounts/app", {"type": "kv"}) == {})
call(active(), "app/database", {"password": "one"})
assert call(active(), "app/database")["data"] == {"password": "one"}
print("passed: init, unseal, secrets")

restart_members()
wait_for("a secret is written", lambda: call(active(), "app/queue", {"password": "two"}) == {})
kill(servers.pop(active()))
assert wait_for("the secrets are listed", lambda: call(active(), "app?list=true"))["data"]["keys"] == ["database", "queue"]
print("passed: the standby takes over from a killed server")
