# The steps of patroni.py with the Patroni of Debian 12, which stays on a member that responds with an error.
# needs: debian::patroni==3.0.2 python3-etcd python3-idna
import runpy
from pathlib import Path

runpy.run_path(str(Path(__file__).with_name("patroni.py")))
