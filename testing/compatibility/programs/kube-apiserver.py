"""A kube-apiserver that fills its watch caches with RangeStream."""
# needs: k8s.io/kubernetes/cmd/kube-apiserver@v1.37.2

import json
import os
import re
import ssl
import urllib.request

from compatibility.harness import CA, CERT, ENDPOINTS, KEY, USER, WORK, actdctl, free_port, kill, restart_members, run, start, wait_for, write

PORT, TOKEN = free_port(), os.urandom(16).hex()
MAPS = "/api/v1/namespaces/default/configmaps"
SERVER_CERT, SERVER_KEY = str(WORK / "server.crt"), str(WORK / "server.key")

run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=kube-apiserver", "-addext", "subjectAltName=IP:127.0.0.1",
    "-keyout", SERVER_KEY, "-out", SERVER_CERT)  # fmt: skip
flags = {
    "etcd-servers": ",".join(ENDPOINTS), "bind-address": "127.0.0.1", "secure-port": PORT, "advertise-address": "192.0.2.1",
    "tls-cert-file": SERVER_CERT, "tls-private-key-file": SERVER_KEY, "service-account-issuer": "https://kubernetes.default.svc",
    "service-account-key-file": SERVER_KEY, "service-account-signing-key-file": SERVER_KEY,
    "token-auth-file": write("tokens.csv", f"{TOKEN},admin,admin,system:masters\n")}  # fmt: skip
tls = ssl.create_default_context(cafile=SERVER_CERT)
if CA:
    flags |= {"etcd-cafile": CA, "etcd-certfile": CERT, "etcd-keyfile": KEY}
    tls.load_verify_locations(CA)
    tls.load_cert_chain(CERT, KEY)
if USER:
    actdctl("auth", "disable")  # kube-apiserver cannot send a password


def api(path, body=None):
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
    request = urllib.request.Request(f"https://127.0.0.1:{PORT}{path}", body and json.dumps(body).encode(), headers)
    return urllib.request.urlopen(request, timeout=60, context=tls)


def start_server():
    process = start("apiserver", "kube-apiserver", *(f"--{flag}={value}" for flag, value in flags.items()))
    wait_for("kube-apiserver is ready", lambda: api("/readyz") and api("/api/v1/namespaces/default"), 300)
    return process


def create(name, text):
    return json.load(api(MAPS, {"metadata": {"name": name}, "data": {"text": text}}))


def total(response, name, *labels):
    """The sum of a metric's samples that have all these labels."""
    samples = re.findall(rf"^{name}{{(.*)}} (\S+)$", response.read().decode(), re.MULTILINE)
    return sum(float(value) for found, value in samples if all(label in found for label in labels))


def served_streams():
    responses = (urllib.request.urlopen(f"{url}/metrics", timeout=60, context=tls) for url in ENDPOINTS)
    return sum(total(response, "grpc_server_handled_total", '"RangeStream"', '"OK"') for response in responses)


server = start_server()
texts = {f"map-{i}": os.urandom(50_000).hex() for i in range(80)}
for name, text in texts.items():
    create(name, text)
kill(server)
before = served_streams()
start_server()
cached = wait_for("the cache is filled", lambda: json.load(api(f"{MAPS}?resourceVersion=0")))
assert {item["metadata"]["name"]: item["data"]["text"] for item in cached["items"]} == texts
streamed = 'operation="listStream"', 'resource="configmaps"'
assert total(api("/metrics"), "etcd_requests_total", *streamed) > 0
assert total(api("/metrics"), "etcd_request_errors_total", *streamed) == 0
assert served_streams() > before
print("passed: a cache of 8 MB is filled with RangeStream (never with a password)")

watch = api(f"{MAPS}?watch=true&resourceVersion={cached['metadata']['resourceVersion']}")
restart_members()
wait_for("a write succeeds", lambda: create("later", ""))
assert json.loads(watch.readline())["object"]["metadata"]["name"] == "later"
assert len(wait_for("a consistent list succeeds", lambda: json.load(api(MAPS)))["items"]) == len(texts) + 1
print("passed: watch outlives the restart")
