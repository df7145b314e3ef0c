"""Writes numbered records at a rate until its input ends, and reads them: once meanwhile, and once again at the end.

usage: storm.py BROKERS TOPIC RATE
Prints one line of JSON: how many were sent, acknowledged, acknowledged and missing (lost), read twice, and read out of order.
A reader that stops early prints its errors and a part of librdkafka's debug log to stderr.
"""
import collections
import json
import select
import sys
import time

from confluent_kafka import Consumer, Producer, TopicPartition

brokers, topic, rate = sys.argv[1], sys.argv[2], int(sys.argv[3])
common = {
    'bootstrap.servers': brokers, 'log_level': 2, 'reconnect.backoff.ms': 20, 'reconnect.backoff.max.ms': 200,
    'topic.metadata.refresh.interval.ms': 2000, 'socket.timeout.ms': 10000,
}

# The offset of each acknowledged record. It is None if the record's own response was lost, and librdkafka has inferred its
# success from that of a later batch.
acknowledged = {}


class DebugLog:
    """Keeps librdkafka's debug lines around a reader's last record, which show why it stopped, and the latest ones."""
    LINES = 60

    def __init__(self):
        self.latest, self.around_last_record = collections.deque(maxlen=self.LINES), []

    def log(self, _level, template, *arguments):
        self.latest.append((time.time(), template, arguments))
        if len(self.around_last_record) < 2 * self.LINES:
            self.around_last_record.append(self.latest[-1])

    def note_record(self):
        self.around_last_record = list(self.latest)

    def lines(self):
        for title, entries in ('around its last record', self.around_last_record), ('at the end', self.latest):
            yield f'debug log {title}:'
            yield from (f'  {at - began:.3f} {template % arguments}'[:300] for at, template, arguments in entries)


class Reader:
    def __init__(self):
        self.debug, self.errors = DebugLog(), collections.deque(maxlen=10)
        self.consumer = Consumer({
            **common, 'group.id': 'storm', 'enable.auto.commit': False, 'auto.offset.reset': 'error', 'check.crcs': True,
            'debug': 'broker,topic,metadata,fetch', 'log_level': 7, 'logger': self.debug})
        self.consumer.assign([TopicPartition(topic, 0, 0)])
        self.read, self.twice, self.disordered, self.latest, self.next = {}, 0, 0, -1, 0

    def poll(self, timeout):
        before = self.next
        for message in self.consumer.consume(5000, timeout):
            if message.error():
                self.errors.append(f'error at offset {self.next}: {message.error()}')
                self.say(self.errors[-1])
            else:
                number = int(message.value())
                self.twice += number in self.read
                self.disordered += number < self.latest
                self.read[number], self.latest, self.next = message.offset(), number, message.offset() + 1
        if self.next != before:
            self.debug.note_record()

    def say(self, text):
        print(f'storm: reader {readers.index(self)} {text}', file=sys.stderr)

    def finish(self):
        end = max((offset for offset in acknowledged.values() if offset is not None), default=-1) + 1
        deadline = time.time() + 60
        while self.next < end and time.time() < deadline:
            self.poll(0.2)
        if self.next < end:
            for line in *self.debug.lines(), *self.errors, f'stopped at offset {self.next} of {end}, with {len(self.errors)} errors':
                self.say(line)
        return sum(1 for number, offset in acknowledged.items() if not self.has_read(number, offset))

    def has_read(self, number, offset):
        return number in self.read and offset in (None, self.read[number])


def delivered(number):
    def note(error, message):
        if not error:
            acknowledged[number] = message.offset()
    return note


producer = Producer({**common, 'acks': 'all', 'enable.idempotence': True, 'linger.ms': 1, 'retry.backoff.ms': 20})
readers = [Reader()]
print('begun', flush=True)
began, sent = time.time(), 0
while not select.select([sys.stdin], [], [], 0)[0]:
    while sent < (time.time() - began) * rate:
        try:
            producer.produce(topic, b'%d' % sent, partition=0, callback=delivered(sent))
            sent += 1
        except BufferError:
            break
    producer.poll(0.005)
    readers[0].poll(0)
producer.flush(60)

readers.append(Reader())
lost = sum(reader.finish() for reader in readers)
print(json.dumps({
    'sent': sent, 'acknowledged': len(acknowledged), 'lost': lost,
    'twice': sum(r.twice for r in readers), 'disordered': sum(r.disordered for r in readers)}))
