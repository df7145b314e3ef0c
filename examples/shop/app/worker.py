"""Stores the orders of the topic in the database, each exactly once.

The consumer's offset is in the database, and changes in the same transaction as the orders. After a crash, or after the
database was restored from a backup, the worker therefore continues with the first order that the database lacks.
"""

import contextlib
import logging
import signal
import socket
import sys
import time

import confluent_kafka
import psycopg2
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

import shop


class OffsetChanged(Exception):
    """Another worker has stored orders meanwhile."""


RETRIABLE = (OffsetChanged, psycopg2.Error, confluent_kafka.KafkaException, KazooException, KazooTimeoutError)


def main():
    logging.getLogger("kazoo").setLevel(logging.ERROR)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    while True:
        try:
            with lock("/shop/worker") as is_held, shop.database() as db:
                consume(db, is_held)
        except RETRIABLE as error:
            logging.warning("Starting again after %r", error)
            time.sleep(1)


@contextlib.contextmanager
def lock(path):
    """Waits for the lock, and yields a function that says whether it is certainly still held."""
    client = KazooClient(shop.ZOOKEEPER, timeout=6, connection_retry={"max_tries": -1, "max_delay": 1})
    client.start()
    try:
        acquired = client.Lock(path, socket.gethostname()).acquire()
        session = client.client_id
        yield lambda: acquired and client.connected and client.client_id == session
    finally:
        client.stop()  # ends the session, which releases the lock
        client.close()


def consume(db, is_held):
    with db, db.cursor() as sql:
        sql.execute("SELECT next_offset FROM offsets WHERE topic = %s", [shop.TOPIC])
        (offset,) = sql.fetchone()
    logging.info("Holding the lock; consuming from offset %d", offset)

    settings = {**shop.KAFKA, "group.id": "shop", "enable.auto.commit": False, "auto.offset.reset": "earliest"}
    with contextlib.closing(confluent_kafka.Consumer(settings)) as consumer:
        consumer.assign([confluent_kafka.TopicPartition(shop.TOPIC, 0, offset)])
        while is_held():
            # An empty batch is stored too, so that an idle worker notices a restore.
            offset = store(db, offset, consumer.consume(500, timeout=0.5))


def store(db, offset, records):
    """Stores a batch in one transaction, and returns the next offset."""
    with db, db.cursor() as sql:
        # Fencing: a worker that was paused may have lost the lock without knowing it.
        sql.execute("SELECT next_offset FROM offsets WHERE topic = %s FOR UPDATE", [shop.TOPIC])
        if sql.fetchone() != (offset,):
            raise OffsetChanged()
        for record in records:
            if record.error():
                raise confluent_kafka.KafkaException(record.error())
            insert(sql, record)
        if records:
            offset = records[-1].offset() + 1
            sql.execute("UPDATE offsets SET next_offset = %s WHERE topic = %s", [offset, shop.TOPIC])
    return offset


def insert(sql, record):
    try:
        order = shop.Order.parse(record.value())
    except ValueError as error:
        logging.error("Skipping offset %d: %s", record.offset(), error)
        return
    _, milliseconds = record.timestamp()
    sql.execute(
        "INSERT INTO orders (id, product, quantity, placed_at) VALUES (%s, %s, %s, to_timestamp(%s)) ON CONFLICT DO NOTHING",
        [*order, milliseconds / 1000])
    if sql.rowcount:  # 0 if the client has repeated its request
        sql.execute(
            "INSERT INTO totals VALUES (%s, %s) ON CONFLICT (product) DO UPDATE SET sold = totals.sold + excluded.sold",
            [order.product, order.quantity])


if __name__ == "__main__":
    main()
