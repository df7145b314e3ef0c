CREATE TABLE IF NOT EXISTS orders (
    id text PRIMARY KEY,
    product text NOT NULL,
    quantity integer NOT NULL,
    placed_at timestamptz NOT NULL,
    stored_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE IF NOT EXISTS totals (product text PRIMARY KEY, sold bigint NOT NULL);

CREATE TABLE IF NOT EXISTS offsets (topic text PRIMARY KEY, next_offset bigint NOT NULL);

CREATE TABLE IF NOT EXISTS daily_sales (day date PRIMARY KEY, orders bigint NOT NULL, items bigint NOT NULL);
