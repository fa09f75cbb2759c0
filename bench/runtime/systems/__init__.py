"""The third world: production servers, under the same trials as our protocols.

A system is a file here, such as :mod:`.redis`. It is declared (:mod:`.declared`) from the servers in ``programs/``, or
is an adapter of the first interface (:mod:`.interface`). ``members/`` starts servers on any machine, and delays or cuts
the links between them. ``course/`` runs a trial of them, from the first member to the record. The load is that of the
live runtime. Third parties register theirs through the entry points ``quorumbench.systems`` (:mod:`bench.plugins`).
"""

from __future__ import annotations

from typing import Any

from ...plugins import names as plugged
from ...plugins import system as plugged_system
from ...plugins import unknown_product
from .apache_kafka import APACHE_KAFKA
from .cassandra import Cassandra
from .consul import Consul
from .consul_gossip import ConsulGossip
from .declared import adapter_of
from .declared.description import Description
from .declared.wrapped import described
from .driving import Driven, drive
from .etcd import Etcd
from .interface import Asked, Client, Group, Refused, System, Unsure
from .kafka_groups import KafkaGroups
from .kafka_like import Noida, Tansu
from .mongodb import MongoDB
from .mongodb_sharded import MongoDBSharded
from .mysql import Mysql
from .nats import JETSTREAM
from .patroni import Patroni
from .pgkeys import PgKeys
from .pgoutbox import PgOutbox
from .postgres import Postgres
from .redis import Redis
from .redis_cluster import RedisCluster
from .redis_sentinel import RedisSentinel
from .redlock import RedisRedlock
from .serf import Serf
from .syncobj import PySyncObj
from .temporal import Temporal
from .xa import Xa
from .zookeeper import ZooKeeper

OURS: dict[str, type[System]] = {
    "apache-kafka": adapter_of(APACHE_KAFKA),
    "cassandra": Cassandra,
    "consul": Consul,
    "consul-gossip": ConsulGossip,
    "etcd": Etcd,
    "kafka-groups": KafkaGroups,
    "mongodb": MongoDB,
    "mongodb-sharded": MongoDBSharded,
    "mysql": Mysql,
    "patroni": Patroni,
    "pgkeys": PgKeys,
    "pgoutbox": PgOutbox,
    "nats": adapter_of(JETSTREAM),
    "noida": Noida,
    "postgres": Postgres,
    "pysyncobj": PySyncObj,
    "redis": Redis,
    "redis-cluster": RedisCluster,
    "redis-redlock": RedisRedlock,
    "redis-sentinel": RedisSentinel,
    "serf": Serf,
    "tansu": Tansu,
    "temporal": Temporal,
    "xa": Xa,
    "zookeeper": ZooKeeper,
}


def system_names() -> tuple[str, ...]:
    """Names of all known systems, ours and third parties'."""
    return tuple(sorted({*OURS, *plugged("systems")}))


def system_named(name: str) -> System:
    """The adapter of that name.

    Raises:
        UsageError: there is none, or it is broken.
    """
    if name in OURS:
        return OURS[name]()
    found = plugged_system(name)
    if found is None:
        raise unknown_product("system", name, system_names())
    assert isinstance(found, System)
    return found


def description_of(name: str) -> Description[Any]:
    """What is known of the system of that name without starting it.

    Raises:
        UsageError: there is none, or it is broken.
    """
    return described(system_named(name))


__all__ = [
    "Asked",
    "Client",
    "Driven",
    "Group",
    "Refused",
    "System",
    "Unsure",
    "description_of",
    "drive",
    "system_named",
    "system_names",
]
