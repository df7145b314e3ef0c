"""Creates the tables and the topic before a new version starts. It is safe to run twice."""

import pathlib

from confluent_kafka import KafkaError
from confluent_kafka.admin import AdminClient, NewTopic

import shop

with shop.database() as db, db, db.cursor() as sql:
    sql.execute(pathlib.Path("schema.sql").read_text())
    sql.execute("INSERT INTO offsets VALUES (%s, 0) ON CONFLICT DO NOTHING", [shop.TOPIC])

# One partition keeps the orders in sequence. -1 is the cluster's default: three replicas, if it has three brokers.
admin = AdminClient(shop.KAFKA)
error = admin.create_topics([NewTopic(shop.TOPIC, num_partitions=1, replication_factor=-1)])[shop.TOPIC].exception()
if error and error.args[0].code() != KafkaError.TOPIC_ALREADY_EXISTS:
    raise error
print("The tables and the topic exist.")
