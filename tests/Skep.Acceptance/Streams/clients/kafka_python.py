"""Asks a broker by kafka-python, which speaks the oldest versions of the protocol, and prints what came of it.

usage: kafka_python.py HOST:PORT SCENARIO TOPIC [ARGUMENT...]
"""
import sys
import threading
import time

from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, KafkaAdminClient, NewPartitions, NewTopic
from kafka.structs import OffsetAndMetadata

PATIENCE = 20.0
SERVER = {"bootstrap_servers": sys.argv[1]}


def text(part):
    return "-" if part is None else part.decode() if len(part) < 1000 else f"{len(part)} bytes"


def produce(topic, records, **settings):
    producer = KafkaProducer(**SERVER, acks="all", **settings)
    sent = [producer.send(topic, **record) for record in records]
    for each in sent:
        each.get(PATIENCE)
    producer.close()


def consumer(*topics, group=None):
    return KafkaConsumer(
        *topics, **SERVER, group_id=group, auto_offset_reset="earliest", enable_auto_commit=False, session_timeout_ms=6000,
        heartbeat_interval_ms=200, fetch_max_wait_ms=100)


def read(reader, count):
    """The next records, as many as are asked for."""
    records = []
    deadline = time.monotonic() + PATIENCE
    while len(records) < count:
        for some in reader.poll(100, count - len(records)).values():
            records += some
        if time.monotonic() > deadline:
            raise SystemExit(f"{len(records)} of {count} records came within {PATIENCE:g} s")
    return records


def records(topic, *codecs):
    """Records of all kinds come back as they were sent."""
    for codec in codecs:
        print(codec)
        produce(f"{topic}-{codec}", [
            {"key": b"key", "value": b"value", "headers": [("trace", b"1")]},
            {"value": b"without key"},
            {"key": b"deleted", "value": None},
            {"key": b"large", "value": b"x" * 900_000},
        ], compression_type=None if codec == "none" else codec)
        reader = consumer(f"{topic}-{codec}")
        for record in read(reader, 4):
            headers = " ".join(f"{name}={text(value)}" for name, value in record.headers)
            print(f"{record.offset}: {text(record.key)}, {text(record.value)} {headers}".rstrip())
        reader.close()


class Member(threading.Thread):
    """A consumer in a thread of its own: to join a group it waits for the others."""

    def __init__(self, topic):
        super().__init__(daemon=True)
        self.consumer = consumer(topic, group=topic)
        self.leaves = threading.Event()
        self.start()

    def run(self):
        while not self.leaves.is_set():
            self.consumer.poll(50)
        self.consumer.close()

    def leave(self):
        self.leaves.set()
        self.join(PATIENCE)


def shares(what, members):
    """Waits until the partitions are shared evenly, and prints how many each member has."""
    deadline = time.monotonic() + PATIENCE
    while True:
        had = sorted(len(member.consumer.assignment()) for member in members)
        if sum(had) == 4 and had[-1] - had[0] <= 1:
            print(f"{what}: {' '.join(map(str, had))}", flush=True)
            return
        if time.monotonic() > deadline:
            raise SystemExit(f"{what}: the members have {had} of 4 partitions after {PATIENCE:g} s")
        time.sleep(0.01)


def group(topic):
    """Members of a group share its partitions, whoever joins and leaves."""
    KafkaAdminClient(**SERVER).create_topics([NewTopic(topic, 4, 1)])
    members = []
    for what in ("one member", "a second", "a third"):
        members.append(Member(topic))
        shares(what, members)
    members.pop(0).leave()
    shares("the first has left", members)
    for member in members:
        member.leave()


def offsets(topic):
    """A group goes on where it has committed."""
    produce(topic, [{"value": str(i).encode()} for i in range(10)])
    partition = TopicPartition(topic, 0)
    first = consumer(topic, group=topic)
    fifth = read(first, 5)[-1]
    first.commit({partition: OffsetAndMetadata(fifth.offset + 1, "")})
    first.close()
    second = consumer(topic, group=topic)
    print(f"after {fifth.value.decode()} comes {read(second, 1)[0].value.decode()}")
    low, high = second.beginning_offsets([partition])[partition], second.end_offsets([partition])[partition]
    print(f"committed {second.committed(partition)} of {low} to {high}")
    second.close()


def by_time(topic):
    """Reading can begin at a time."""
    first_ms = int(time.time() - 3600) * 1000  # Within the retention time, or the broker would delete the records.
    produce(topic, [{"value": str(i).encode(), "timestamp_ms": first_ms + 1000 * i} for i in range(10)])
    partition = TopicPartition(topic, 0)
    reader = consumer()
    reader.assign([partition])
    found, after = (reader.offsets_for_times({partition: when})[partition] for when in (first_ms + 3500, first_ms + 60_000))
    reader.seek(partition, found.offset)
    print(f"the first since then is {read(reader, 1)[0].value.decode()}; after the last one: {'none' if after is None else after}")
    reader.close()


def setting(client, topic, name):
    answers = client.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)])
    return next(row[1] for answer in answers for resource in answer.resources for row in resource[4] if row[0] == name)


def topics(topic):
    """Topics are created, described, changed and deleted."""
    client = KafkaAdminClient(**SERVER)
    client.create_topics([NewTopic(topic, 2, 1, topic_configs={"retention.ms": "3600000"})])
    client.create_partitions({topic: NewPartitions(3)})
    print(f"partitions: {len(client.describe_topics([topic])[0]['partitions'])}")
    print(f"retention.ms: {setting(client, topic, 'retention.ms')}")
    client.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, configs={"max.message.bytes": "2000000"})])
    print(f"max.message.bytes: {setting(client, topic, 'max.message.bytes')}, retention.ms: {setting(client, topic, 'retention.ms')}")
    client.delete_topics([topic])
    print("still there" if topic in client.list_topics() else "deleted")


def described(topic):
    """A group is described."""
    client = KafkaAdminClient(**SERVER)
    client.create_topics([NewTopic(topic, 1, 1)])
    member = consumer(topic, group=topic)
    while not member.assignment():
        member.poll(50)
    found = client.describe_consumer_groups([topic])[0]
    print(f"{found.state}, {found.protocol_type}, {len(found.members)} member")
    member.close()


def deleted_group(topic):
    """A group is deleted with its offsets."""
    client = KafkaAdminClient(**SERVER)
    client.create_topics([NewTopic(topic, 1, 1)])
    member = consumer(topic, group=topic)
    member.poll(50)
    member.commit({TopicPartition(topic, 0): OffsetAndMetadata(3, "mine")})
    member.close()
    for what in ("at first", "deleted"):
        offsets = [tuple(offset) for offset in client.list_consumer_group_offsets(topic).values()]
        print(f"{what}: {(topic, 'consumer') in client.list_consumer_groups()}, {offsets}")
        client.delete_consumer_groups([topic])


globals()[sys.argv[2]](*sys.argv[3:])
