# Patroni runs two PostgreSQL nodes and chooses the primary. It uses the JSON gateway.
# needs: patroni[etcd3,psycopg3]==4.1.5
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
versions = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"), key=lambda file: int(file.parts[-3]))
if not versions:
    sys.exit(print("skipped: needs PostgreSQL (apt-get install postgresql)"))
postgres = versions[-1].parent
# PostgreSQL refuses to run as root.
user = {} if os.getuid() else {"user": "postgres", "group": "postgres", "extra_groups": []}
folder = Path(tempfile.mkdtemp())
if user:
    shutil.chown(folder, "postgres", "postgres")
tool = Path(sys.argv[1]) if sys.argv[1:] else Path(sys.executable).parent
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(4)]
ports = [each.getsockname()[1] for each in sockets]
for each in sockets:
    each.close()
env = os.environ
urls = env["ETCDCTL_ENDPOINTS"].split(",")
store = {"hosts": [url.split("//")[1] for url in urls], "protocol": urls[0].split(":")[0]}
if "ETCDCTL_USER" in env:
    store |= {"username": env["ETCDCTL_USER"], "password": env["ETCDCTL_PASSWORD"]}
if "ETCDCTL_CACERT" in env:
    store |= {"cacert": env["ETCDCTL_CACERT"], "cert": env["ETCDCTL_CERT"], "key": env["ETCDCTL_KEY"]}


class Node:
    def __init__(self, name, port, rest):
        self.name, self.port, self.process = name, port, None
        self.data, self.config = folder / name, folder / f"{name}.yml"
        settings = {
            "scope": "works",
            "name": name,
            "etcd3": store,
            "restapi": {"listen": f"127.0.0.1:{rest}", "connect_address": f"127.0.0.1:{rest}"},
            "bootstrap": {
                "dcs": {"ttl": 30, "loop_wait": 2, "retry_timeout": 10, "postgresql": {"use_pg_rewind": True}},
                "initdb": ["data-checksums", {"encoding": "UTF8"}, {"locale": "C"}],
            },
            "postgresql": {
                "listen": f"127.0.0.1:{port}",
                "connect_address": f"127.0.0.1:{port}",
                "data_dir": str(self.data),
                "bin_dir": str(postgres),
                "pgpass": str(folder / f"{name}.pgpass"),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "copier"}},
                "parameters": {"unix_socket_directories": str(folder), "shared_buffers": "16MB"},
                "pg_hba": ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
            },
        }
        self.config.write_text(json.dumps(settings))  # JSON is valid YAML

    def start(self):
        with open(folder / f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen([tool / "patroni", self.config], stdout=log, stderr=log, cwd=folder, **user)

    def kill(self):
        """kill -9 for Patroni and PostgreSQL, as if the host lost power."""
        self.process.kill()
        self.process.wait()
        if (file := self.data / "postmaster.pid").exists():
            try:
                os.kill(int(file.read_text().split()[0]), signal.SIGKILL)
            except ProcessLookupError:
                pass

    def sql(self, text):
        command = [postgres / "psql", "-h127.0.0.1", f"-p{self.port}", "-Upostgres", "-XAtqc", text]
        return subprocess.run(command, capture_output=True, text=True).stdout.strip()


first, second = nodes = [Node("first", *ports[:2]), Node("second", *ports[2:])]


def control(*words):
    command = [tool / "patronictl", "-c", first.config, *words]
    return subprocess.run(command, capture_output=True, text=True, cwd=folder, **user).stdout


def until(condition, what):
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            logs = "".join((folder / f"{node.name}.log").read_text()[-2000:] for node in nodes)
            sys.exit(f"{logs}\n{control('list')}\nnot seen in two minutes: {what}")
        time.sleep(0.3)


def roles():
    return {row["Member"]: (row["Role"], row["State"]) for row in json.loads(control("list", "-f", "json") or "[]")}


def leads(primary, replica):
    # Patroni 3.0.2 lists a replica as running, whether or not it streams.
    expected = [{primary.name: ("Leader", "running"), replica.name: ("Replica", state)} for state in ("streaming", "running")]
    until(lambda: roles() in expected, f"{primary.name} leads")
    until(lambda: replica.sql("SELECT status FROM pg_stat_wal_receiver") == "streaming", f"{replica.name} streams")


def restart():
    print("restart", flush=True)
    input()


try:
    first.start()
    until(lambda: roles().get("first") == ("Leader", "running"), "the first node leads")
    second.start()
    leads(first, second)
    first.sql("CREATE TABLE t (n int)")
    until(lambda: first.sql("INSERT INTO t VALUES (1) RETURNING n") == "1", "a write")
    print(f"passed: two nodes of PostgreSQL {postgres.parts[-2]}")

    restart()
    leads(first, second)
    until(lambda: first.sql("INSERT INTO t VALUES (2) RETURNING n") == "2", "a write after the restart")

    control("switchover", "--leader", "first", "--candidate", "second", "--force")
    leads(second, first)
    until(lambda: second.sql("INSERT INTO t VALUES (3) RETURNING n") == "3", "a write at the new primary")
    print("passed: switchover")

    control("pause", "--wait")
    begun = second.sql("SELECT pg_postmaster_start_time()")
    restart()
    control("resume", "--wait")
    leads(second, first)
    assert begun and second.sql("SELECT pg_postmaster_start_time()") == begun
    print("passed: pause")

    second.kill()
    until(lambda: roles().get("first") == ("Leader", "running"), "the other node takes over")
    until(lambda: first.sql("SELECT sum(n) FROM t") == "6", "all that was written")
    second.start()
    leads(first, second)
    print("passed: death of the primary, which comes back as a replica")
finally:
    for node in nodes:
        if node.process:
            node.process.terminate()
    for node in nodes:
        if node.process:
            try:
                node.process.wait(20)
            except subprocess.TimeoutExpired:
                pass
            node.kill()
    shutil.rmtree(folder, ignore_errors=True)
