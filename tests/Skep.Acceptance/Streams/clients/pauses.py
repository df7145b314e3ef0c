"""Writes to each partition of a topic and reads it in a group, with librdkafka's default settings, until its input ends.

usage: pauses.py BROKERS TOPIC PARTITIONS
Prints "begun" once it has read from all partitions. At the end it prints the longest time, in seconds, for which one gave it nothing.
"""
import select
import sys
import time

from confluent_kafka import Consumer, Producer

brokers, topic, partitions = sys.argv[1], sys.argv[2], range(int(sys.argv[3]))
producer = Producer({'bootstrap.servers': brokers, 'log_level': 2})
consumer = Consumer({'bootstrap.servers': brokers, 'log_level': 2, 'group.id': 'pauses'})
consumer.subscribe([topic])
last_read, longest = {}, 0


def step():
    for partition in partitions:
        producer.produce(topic, b'tick', partition=partition)
    producer.poll(0)
    for message in consumer.consume(1000, 0.1):
        if not message.error():
            last_read[message.partition()] = time.monotonic()


while len(last_read) < len(partitions):
    step()
print('begun', flush=True)
while not select.select([sys.stdin], [], [], 0)[0]:
    step()
    longest = max(longest, time.monotonic() - min(last_read.values()))
print(longest)
