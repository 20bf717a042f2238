"""CoreDNS answers from records in the store, with its etcd plugin."""
# needs: conda-forge::coredns==1.8.4

import json
import shutil
import sys

from compatibility.harness import CA, CERT, ENDPOINTS, KEY, PASSWORD, USER, actdctl, free_port, restart_members, run, start, wait_for, write

if not shutil.which("dig"):
    sys.exit(print("skipped: needs dig (apt-get install dnsutils)"))

port = free_port()
security = f"tls {CERT} {KEY} {CA}\ncredentials {USER} {PASSWORD}\n" if CA else ""
corefile = f"example.test:{port} {{\nbind 127.0.0.1\nerrors\netcd {{\npath /dns\nendpoint {' '.join(ENDPOINTS)}\n{security}}}\n}}\n"
start("coredns", "coredns", "-conf", write("Corefile", corefile))


def register(instance, host):
    actdctl("put", f"/dns/test/example/web/{instance}", json.dumps({"host": host, "port": 8080}))


def resolve(record_type):
    return sorted(run("dig", "+short", "@127.0.0.1", "-p", str(port), "web.example.test", record_type).splitlines())


register("a", "192.0.2.1")
register("b", "192.0.2.2")
wait_for("both addresses resolve", lambda: resolve("A") == ["192.0.2.1", "192.0.2.2"])
assert [record.split()[2:] for record in resolve("SRV")] == [["8080", "a.web.example.test."], ["8080", "b.web.example.test."]]
print("passed: A and SRV records")

restart_members()
actdctl("del", "/dns/test/example/web/a")
register("c", "192.0.2.3")
wait_for("the changed addresses resolve", lambda: resolve("A") == ["192.0.2.2", "192.0.2.3"])
print("passed: changes after the restart")
