FROM debian:bookworm-slim
# The files in the volumes belong to this user, so its ID must be the same in every build.
RUN useradd --uid 999 --user-group --home-dir /tmp postgres \
    && apt-get update \
    && apt-get install -y --no-install-recommends curl haproxy python3-kazoo patroni postgresql-15 \
    && rm -rf /var/lib/apt/lists/* /var/lib/postgresql/15 /etc/postgresql/15 \
    && install -d -o postgres -g postgres -m 700 /data
COPY . /app
RUN chmod -R a+rX /app && install -m 755 /app/patronictl /usr/local/bin/patronictl
ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/bin:/usr/sbin:/usr/bin:/bin PGHOST=/tmp LANG=C.UTF-8
USER postgres
STOPSIGNAL SIGTERM
