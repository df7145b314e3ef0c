"""write.py postgres|redis PASSWORD HOST...: commits numbers through each host, and prints those that were acknowledged."""

import itertools
import os
import select
import sys
import threading
import time

TIMEOUT = 3
kind, password, *hosts = sys.argv[1:]
numbers = itertools.count()


def postgres(host):
    import psycopg2.extensions

    def wait():
        """A frozen peer keeps its connection open."""
        while (state := connection.poll()) != psycopg2.extensions.POLL_OK:
            sockets = ([connection], []) if state == psycopg2.extensions.POLL_READ else ([], [connection])
            if not any(select.select(*sockets, [], TIMEOUT)):
                raise TimeoutError()

    connection = psycopg2.connect(host=host, user="postgres", password=password, async_=True)
    try:
        wait()
        sql = connection.cursor()
        for number in numbers:
            sql.execute("INSERT INTO numbers VALUES (%s)", [number])
            wait()
            yield number
    finally:
        connection.close()


def redis(host):
    from redis import Redis

    with Redis(host, password=password, socket_timeout=TIMEOUT) as client:
        for number in numbers:
            client.sadd("numbers", number)
            yield number


def write(host):
    while True:
        try:
            for number in globals()[kind](host):
                os.write(1, f"{number}\n".encode())
                time.sleep(0.05)
        except Exception:  # the test notices the missing numbers
            time.sleep(0.2)


for each in hosts:
    threading.Thread(target=write, args=[each], daemon=True).start()
sys.stdin.read()
