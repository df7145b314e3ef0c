FROM debian:bookworm-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends \
        curl python3-confluent-kafka python3-flask python3-kazoo python3-psycopg2 python3-waitress \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /app
USER nobody
COPY --chown=nobody:nogroup . .
