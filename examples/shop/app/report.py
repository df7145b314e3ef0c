"""The nightly job: sums the orders by day. It recomputes every day, so a repeated or missed run does no harm."""

import shop

with shop.database() as db, db, db.cursor() as sql:
    sql.execute("""
        INSERT INTO daily_sales SELECT (placed_at AT TIME ZONE 'UTC')::date, count(*), sum(quantity) FROM orders GROUP BY 1
        ON CONFLICT (day) DO UPDATE SET orders = excluded.orders, items = excluded.items""")
    sql.execute("SELECT day, orders, items FROM daily_sales ORDER BY day DESC LIMIT 7")
    for day, orders, items in sql:
        print(f"{day} orders={orders} items={items}")
