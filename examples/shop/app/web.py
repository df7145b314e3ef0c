"""The page and the order API. Orders go to the topic, so the shop accepts them while the database is down."""

import logging
import queue
import threading

import confluent_kafka
import flask
import psycopg2

import shop

app = flask.Flask(__name__)
producer = confluent_kafka.Producer({**shop.KAFKA, "acks": "all", "delivery.timeout.ms": 10_000})


@app.get("/")
def page():
    try:
        with shop.database() as db, db.cursor() as sql:
            sql.execute("SELECT product, sold FROM totals")
            sold = dict(sql.fetchall())
    except psycopg2.OperationalError as error:
        logging.warning("Showing the page without totals: %s", error)
        sold = None
    return flask.render_template("page.html", products=shop.PRODUCTS, sold=sold)


@app.post("/orders")
def place_order():
    try:
        order = shop.Order.parse(flask.request.get_data())
    except ValueError as error:
        return {"error": str(error)}, 400

    delivery = queue.SimpleQueue()
    producer.produce(shop.TOPIC, flask.request.get_data(), partition=0, on_delivery=lambda error, _: delivery.put(error))
    if error := delivery.get():
        return {"error": f"{error.str()}; send the order again with the same id"}, 503
    return order._asdict(), 202


@app.get("/orders/<order_id>")
def show_order(order_id):
    with shop.database() as db, db.cursor() as sql:
        sql.execute("SELECT id, product, quantity FROM orders WHERE id = %s", [order_id])
        row = sql.fetchone()
    return shop.Order(*row)._asdict() if row else ({"error": "this order is unknown, or not stored yet"}, 404)


@app.get("/health")
def health():
    # It checks no dependency, because replacing this task would not repair one.
    return "ok"


@app.errorhandler(psycopg2.OperationalError)
def database_unavailable(error):
    logging.warning("The database is unavailable: %s", error)
    return {"error": "the database is unavailable; try again"}, 503


def report_deliveries():
    while True:
        producer.poll(1)


threading.Thread(target=report_deliveries, daemon=True).start()
