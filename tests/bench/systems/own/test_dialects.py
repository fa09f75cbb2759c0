"""Servers that speak a known protocol need no function."""

from pathlib import Path

import pytest

from bench import run_trial
from bench.systems.postgres.program import POSTGRES
from bench.systems.registry import description_of

pytestmark = [pytest.mark.live, pytest.mark.external]

REDIS = """
def config(m):
    follow = "" if m.is_first else f"replicaof {m.first.address} {m.first.port}"
    disk = ["appendonly yes", "appendfsync always", "repl-diskless-sync-delay 0", f"dir {m.folder}"]
    return "\\n".join([f"bind {m.address}", f"port {m.port}", "protected-mode no", *disk, follow])

async def leads(client):
    return (await client.connection.command("ROLE"))[0] == b"master"

system = server(
    build="redis-server", command=lambda m: [m.build, m.config], config=config, speaks="redis", leader=leads,
    in_turn=True, promises="read-consistency",
)
"""
ETCD = """
def environment(m):
    return {
        "ETCD_NAME": m.name, "ETCD_DATA_DIR": m.folder, "ETCD_ELECTION_TIMEOUT": 500,
        "ETCD_LISTEN_CLIENT_URLS": f"http://{m.at()}", "ETCD_ADVERTISE_CLIENT_URLS": f"http://{m.at()}",
        "ETCD_LISTEN_PEER_URLS": f"http://{m.at('peer')}", "ETCD_INITIAL_ADVERTISE_PEER_URLS": f"http://{m.at('peer')}",
        "ETCD_INITIAL_CLUSTER": ",".join(f"{each.name}=http://{each.at('peer')}" for each in m.members),
    }

system = server(
    build="etcd", command=lambda m: [m.build], environment=environment, ports=["peer"], speaks="etcd",
    leader=r"became leader at term (?P<term>\\d+)",
)
"""
SQL = """
START = '''
[ -e "$1/PG_VERSION" ] || "${0%/*}/initdb" -N -U postgres "$1"
exec "$0" -D "$1" -h "$2" -p "$3" -k "" -c hba_file="$4" -c dynamic_shared_memory_type=mmap
'''
system = server(
    build=POSTGRES, nodes=1, user="postgres", speaks="postgres", start_s=60,
    command=lambda m: ["sh", "-c", START, m.build, m.folder, m.address, m.port, m.config],
    config=lambda m: "host all all all trust",
    setup="CREATE TABLE IF NOT EXISTS kv (k text PRIMARY KEY, v text)",
    read="SELECT v FROM kv WHERE k = $1",
    write="INSERT INTO kv VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = $2",
    cas="INSERT INTO kv SELECT $1, $3 WHERE $2::text IS NULL OR EXISTS (SELECT FROM kv WHERE k = $1) "
    "ON CONFLICT (k) DO UPDATE SET v = $3 WHERE kv.v = $2",
)
"""
FILES = {"redis": REDIS, "etcd": ETCD, "postgres": SQL}


@pytest.mark.parametrize("name", FILES)
def test_it_serves_through_a_crash(tmp_path: Path, name: str) -> None:
    if reason := description_of(name).missing():
        pytest.skip(reason)
    file = tmp_path / "mine.py"
    file.write_text(f"from bench.systems.own import server\nPOSTGRES = {POSTGRES.path()!r}\n{FILES[name]}")
    fault, mix = "crash leader at 1s for 200ms", "read=0.4,write=0.3,cas=0.3"
    result = run_trial(file, clients=3, keys=3, mix=mix, duration=3, fault=fault).result
    assert set(result.checks.values()) == {"valid"}
    assert result.operations.ok > 10
    assert len(result.faults) == 1
