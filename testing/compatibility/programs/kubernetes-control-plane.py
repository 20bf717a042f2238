"""kube-apiserver and kube-controller-manager, on members that run with kubeadm's certificates and flags."""
# needs: conda-forge::kubernetes-server==1.34.3 conda-forge::kubernetes-client==1.34.3
# starts its own members

import json
import os
import re

from compatibility.harness import ENDPOINTS, WORK, free_port, http, kill, run, start, wait_for, write

PKI = WORK / "pki"
PLACEHOLDER = "192.0.2.1"  # kubeadm rejects a loopback address
API_PORT = free_port()
TOKEN = os.urandom(16).hex()

API = "kubeadm.k8s.io/v1beta4"
kubeadm_config = write("kubeadm.yaml", "\n---\n".join(map(json.dumps, [
    {"apiVersion": API, "kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": PLACEHOLDER},
     "nodeRegistration": {"name": "node", "criSocket": "unix:///unused"}},
    {"apiVersion": API, "kind": "ClusterConfiguration", "kubernetesVersion": "v1.34.3", "certificatesDir": str(PKI),
     "apiServer": {"certSANs": ["127.0.0.1"]}},
])))  # fmt: skip


def pod_flags(pod, *phase):
    """The flags of the static pod that a phase of kubeadm init generates, by name."""
    directory = WORK / pod
    run("kubeadm", "init", "phase", *phase, "--config", kubeadm_config, "--dry-run", KUBEADM_INIT_DRYRUN_DIR=str(directory))
    manifest = next(directory.rglob(f"{pod}.yaml"))
    # A dry run writes its own directory in place of the certificates' directory.
    return dict(re.findall(r"- --([\w-]+)=(.*)", manifest.read_text().replace(str(manifest.parent), str(PKI))))


def start_with(name, program, flags):
    return start(name, program, *(f"--{flag}={value}" for flag, value in flags.items()))


def start_members(*names):
    for name in names:
        members[name] = start_with(name, os.environ["ACTD_SERVER"], member_flags[name])
    for name in names:
        wait_for(f"{name} is ready", lambda: http(member_flags[name]["listen-metrics-urls"] + "/readyz"))


def kubectl(*arguments):
    return run("kubectl", "--kubeconfig", kubeconfig, "--cache-dir", str(WORK / "cache"), *arguments)


def count_pods():
    """Also starts kube-controller-manager whenever it is not running, as a kubelet would: it exits if it cannot renew its lease."""
    global controllers
    if not controllers or controllers.poll() is not None:
        flags = {"kubeconfig": kubeconfig, "secure-port": 0, "controllers": "deployment,replicaset,garbagecollector,serviceaccount"}
        controllers = start_with("controllers", "kube-controller-manager", flags)
    return len(kubectl("get", "pods", "--chunk-size=4", "-o", "name").split())


def await_pods(count):
    wait_for(f"there are {count} pods", lambda: count_pods() == count)


run("kubeadm", "init", "phase", "certs", "all", "--config", kubeadm_config)
etcd_flags = pod_flags("etcd", "etcd", "local")
peer_urls = {f"m{i}": f"https://127.0.0.1:{free_port()}" for i in range(len(ENDPOINTS))}
members, member_flags = {}, {}
for name, peer_url in peer_urls.items():
    client_url = f"https://127.0.0.1:{free_port()}"
    member_flags[name] = etcd_flags | {
        "name": name, "data-dir": WORK / name, "initial-cluster": ",".join(map("=".join, peer_urls.items())),
        "listen-peer-urls": peer_url, "initial-advertise-peer-urls": peer_url, "listen-client-urls": client_url,
        "advertise-client-urls": client_url, "listen-metrics-urls": f"http://127.0.0.1:{free_port()}"}  # fmt: skip
start_members(*member_flags)

client_urls = ",".join(flags["advertise-client-urls"] for flags in member_flags.values())
start_with("apiserver", "kube-apiserver", pod_flags("kube-apiserver", "control-plane", "apiserver") | {
    "etcd-servers": client_urls, "bind-address": "127.0.0.1", "secure-port": API_PORT, "etcd-compaction-interval": "10s",
    "token-auth-file": write("tokens.csv", f"{TOKEN},admin,admin,system:masters\n")})  # fmt: skip
kubeconfig = write("kubeconfig", {
    "apiVersion": "v1", "kind": "Config", "current-context": "test",
    "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{API_PORT}", "certificate-authority": str(PKI / "ca.crt")}}],
    "users": [{"name": "admin", "user": {"token": TOKEN}}],
    "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]})  # fmt: skip
wait_for("kube-apiserver is ready", lambda: kubectl("get", "--raw", "/readyz"), 300)
controllers = None
print("passed: kubeadm's certificates, flags and probes (always with mutual TLS)")

kubectl("create", "deployment", "web", "--image=example.invalid/web", "--replicas=10")
await_pods(10)
print("passed: a Deployment gets its Pods")

for name in sorted(members, key=lambda each: "etcd_server_is_leader 1" not in http(member_flags[each]["listen-metrics-urls"] + "/metrics")):
    kill(members[name])
    start_members(name)
wait_for("the Deployment is scaled", lambda: kubectl("scale", "deployment", "web", "--replicas=15"))
await_pods(15)
kubectl("delete", "deployment", "web")
await_pods(0)
print("passed: scaling and garbage collection after the restart")

metrics_url = member_flags["m0"]["listen-metrics-urls"] + "/metrics"
wait_for("kube-apiserver has compacted", lambda: re.search(r"^etcd_debugging_mvcc_compact_revision [1-9]", http(metrics_url), re.MULTILINE))
print("passed: compaction")
