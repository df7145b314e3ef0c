"""Asks a broker by confluent-kafka, on librdkafka, and prints what came of it.

usage: confluent.py HOST:PORT SCENARIO TOPIC [ARGUMENT...]
"""
import sys
import time

from confluent_kafka import OFFSET_BEGINNING, OFFSET_END, Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

PATIENCE = 20.0
SERVER = {"bootstrap.servers": sys.argv[1]}


def text(part):
    return "-" if part is None else part.decode() if len(part) < 1000 else f"{len(part)} bytes"


def produce(topic, records, **settings):
    failed = []
    producer = Producer({**SERVER, "message.max.bytes": 1_000_000, **{k.replace("_", "."): v for k, v in settings.items()}})
    for record in records:
        producer.produce(topic, on_delivery=lambda error, _: failed.append(error) if error else None, **record)
        producer.poll(0)
    left = producer.flush(PATIENCE)
    if failed or left:
        raise SystemExit(f"{left} records were not sent, and the broker refused {failed[:3]}")


def consumer(group, **settings):
    return Consumer({
        **SERVER,
        "group.id": group,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 200,
        "fetch.wait.max.ms": 100,
        **{k.replace("_", "."): v for k, v in settings.items()},
    })


def read(reader, count):
    """The next records, as many as are asked for."""
    records = []
    deadline = time.monotonic() + PATIENCE
    while len(records) < count:
        record = reader.poll(0.1)
        if record is not None and record.error():
            raise SystemExit(f"the broker says {record.error()}")
        if record is not None:
            records.append(record)
        if time.monotonic() > deadline:
            raise SystemExit(f"{len(records)} of {count} records came within {PATIENCE:g} s")
    return records


def records(topic, *codecs):
    """Records of all kinds come back as they were sent."""
    reader = consumer(topic)
    for codec in codecs:
        print(codec)
        produce(f"{topic}-{codec}", [
            {"key": "key", "value": "value", "headers": [("trace", b"1")]},
            {"value": "without key"},
            {"key": "deleted", "value": None},
            {"key": "large", "value": b"x" * 900_000},
        ], compression_type=codec)
        reader.assign([TopicPartition(f"{topic}-{codec}", 0, OFFSET_BEGINNING)])
        for record in read(reader, 4):
            headers = " ".join(f"{name}={text(value)}" for name, value in record.headers() or [])
            print(f"{record.offset()}: {text(record.key())}, {text(record.value())} {headers}".rstrip())
    reader.close()


def order(topic):
    """An idempotent producer's records come once, and in their order."""
    produce(topic, ({"value": str(i)} for i in range(5000)), enable_idempotence=True, linger_ms=1)
    reader = consumer(topic)
    reader.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    values = [int(record.value()) for record in read(reader, 5000)]
    print("each once and in order" if values == list(range(5000)) else f"other than sent: {values[:20]}")
    reader.close()


def done(futures):
    """The results of a call, which ends well for each of its topics."""
    return [future.result(PATIENCE) for future in futures.values()]


def create(topic, partitions):
    client = AdminClient(SERVER)
    done(client.create_topics([NewTopic(topic, partitions, 1)]))


def shares(what, members):
    """Waits until the partitions are shared evenly, and prints how many each member has."""
    deadline = time.monotonic() + PATIENCE
    while True:
        for member in members:
            member.poll(0.05)
        had = sorted(len(member.assignment()) for member in members)
        if sum(had) == 4 and had[-1] - had[0] <= 1:
            print(f"{what}: {' '.join(map(str, had))}", flush=True)
            return
        if time.monotonic() > deadline:
            raise SystemExit(f"{what}: the members have {had} of 4 partitions after {PATIENCE:g} s")


def group(topic, **settings):
    """Members of a group share its partitions, whoever joins and leaves."""
    create(topic, 4)
    members = []
    for what in ("one member", "a second", "a third"):
        members.append(consumer(topic, **settings))
        members[-1].subscribe([topic])
        shares(what, members)
    members.pop(0).close()
    shares("the first has left", members)
    for member in members:
        member.close()


def cooperative(topic):
    """The same, where members keep what they have until it is another's."""
    group(topic, partition_assignment_strategy="cooperative-sticky")


def static(topic):
    """A static member that starts again within its session keeps its partitions."""
    create(topic, 4)
    first, second = (consumer(topic, group_instance_id=name) for name in ("one", "two"))
    first.subscribe([topic])
    revoked = []
    second.subscribe([topic], on_revoke=lambda _, partitions: revoked.append(partitions))
    shares("two members", [first, second])
    revoked.clear()
    had = sorted(p.partition for p in first.assignment())
    first.close()
    first = consumer(topic, group_instance_id="one")
    first.subscribe([topic])
    shares("one started again", [first, second])
    same = sorted(p.partition for p in first.assignment()) == had
    print("the same partitions" if same and not revoked else "other partitions")
    second.close()
    first.close()


def offsets(topic):
    """A group goes on where it has committed."""
    produce(topic, [{"value": str(i)} for i in range(10)])
    first = consumer(topic)
    first.subscribe([topic])
    fifth = read(first, 5)[-1]
    first.commit(fifth, asynchronous=False)
    first.close()
    second = consumer(topic)
    second.subscribe([topic])
    print(f"after {fifth.value().decode()} comes {read(second, 1)[0].value().decode()}")
    committed = second.committed([TopicPartition(topic, 0)], timeout=PATIENCE)[0]
    low, high = second.get_watermark_offsets(TopicPartition(topic, 0), timeout=PATIENCE)
    print(f"committed {committed.offset} of {low} to {high}")
    second.close()


def by_time(topic):
    """Reading can begin at a time."""
    first_ms = int(time.time() - 3600) * 1000  # Within the retention time, or the broker would delete the records.
    produce(topic, [{"value": str(i), "timestamp": first_ms + 1000 * i} for i in range(10)])
    reader = consumer(topic)
    found, after = (reader.offsets_for_times([TopicPartition(topic, 0, when)], timeout=PATIENCE)[0]
                    for when in (first_ms + 3500, first_ms + 60_000))
    reader.assign([found])
    first = read(reader, 1)[0].value().decode()
    print(f"the first since then is {first}; after the last one: {'none' if after.offset == OFFSET_END else after}")
    reader.close()


def topics(topic):
    """Topics are created, described, changed and deleted."""
    client = AdminClient(SERVER)
    done(client.create_topics([NewTopic(topic, 2, 1, config={"retention.ms": "3600000"})]))
    done(client.create_partitions([NewPartitions(topic, 3)]))
    print(f"partitions: {len(client.list_topics(topic, PATIENCE).topics[topic].partitions)}")
    resource = ConfigResource("topic", topic)
    print(f"retention.ms: {done(client.describe_configs([resource]))[0]['retention.ms'].value}")
    done(client.alter_configs([ConfigResource("topic", topic, set_config={"max.message.bytes": "2000000"})]))
    changed = done(client.describe_configs([resource]))[0]
    print(f"max.message.bytes: {changed['max.message.bytes'].value}, retention.ms: {changed['retention.ms'].value}")
    done(client.delete_topics([topic]))
    print("still there" if topic in client.list_topics(timeout=PATIENCE).topics else "deleted")


def described(topic):
    """A group is described, once for all brokers."""
    create(topic, 1)
    member = consumer(topic)
    member.subscribe([topic])
    while not member.assignment():
        member.poll(0.05)
    for found in AdminClient(SERVER).list_groups(topic, PATIENCE):
        print(f"{found.state}, {found.protocol_type}, {len(found.members)} member")
    member.close()


globals()[sys.argv[2]](*sys.argv[3:])
