FROM debian:bookworm-slim
# The files in the volumes belong to this user, so its ID must be the same in every build.
RUN useradd --uid 998 --user-group --home-dir /tmp redis \
    && apt-get update \
    && apt-get install -y --no-install-recommends curl haproxy python3-redis redis-server \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -o redis -g redis -m 700 /data
COPY . /app
RUN chmod -R a+rX /app
USER redis
