"""What the shop's services share: orders, and the addresses of the database and of Skep's built-in services."""

import contextlib
import json
import logging
import pathlib
import re
import typing

import psycopg2

PRODUCTS = ("honey", "candle", "mead")
TOPIC = "orders"

# The label skep.uses provides these two names.
KAFKA = {"bootstrap.servers": "streams.skep.internal:9092", "reconnect.backoff.max.ms": 1000}
ZOOKEEPER = "coordination.skep.internal:2181"

logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")


class Order(typing.NamedTuple):
    id: str  # chosen by the client, so that it can safely repeat a request
    product: str
    quantity: int

    @classmethod
    def parse(cls, text):
        """Raises ValueError unless the text is a valid order in JSON."""
        try:
            order = cls(**json.loads(text))
        except (TypeError, ValueError, RecursionError):
            raise ValueError("expected a JSON object with id, product and quantity") from None
        if not isinstance(order.id, str) or not re.fullmatch(r"[A-Za-z0-9-]{1,64}", order.id):
            raise ValueError("id must be 1 to 64 letters, digits and hyphens")
        if order.product not in PRODUCTS:
            raise ValueError(f"product must be one of {', '.join(PRODUCTS)}")
        if type(order.quantity) is not int or not 1 <= order.quantity <= 100:
            raise ValueError("quantity must be an integer from 1 to 100")
        return order


def database():
    """A connection for a with statement. The timeouts cover a peer that disappears without closing it."""
    return contextlib.closing(psycopg2.connect(
        host="db",
        user="postgres",
        password=pathlib.Path("/run/secrets/db-password").read_text().rstrip("\n"),
        connect_timeout=3,
        keepalives_idle=5,
        keepalives_interval=1,
        tcp_user_timeout=10_000,
        options="-c idle_in_transaction_session_timeout=10s",
    ))
