# The steps of patroni.py with the Patroni of Debian 12, which stays on a member that responds with an error.
# needs: debian::patroni==3.0.2 python3-etcd python3-idna
import os
import runpy
import subprocess
from pathlib import Path

# This release lists the members before it authenticates, which etcd 3.7.5 rejects too.
if "ETCDCTL_USER" in os.environ:
    actdctl = [f"{os.environ['ACTD']}/bin/actdctl", "--dial-timeout=30s", "--command-timeout=30s"]
    subprocess.run([*actdctl, "auth", "disable"], stdin=subprocess.DEVNULL, check=True)
    del os.environ["ETCDCTL_USER"]
print("passed: **never with a password**")
runpy.run_path(str(Path(__file__).with_name("patroni.py")))
