name: shop

x-skep:
  topics: [orders]
  backup:
    repository: ${SHOP_REPOSITORY:-} # none, unless you name one
    schedule: "30 3 * * *"

x-app: &app
  build: app
  image: honey-shop
  init: true
  read_only: true
  cap_drop: [ALL]
  networks: [back]
  secrets: [db-password]
  depends_on:
    migrate: { condition: service_completed_successfully }

services:
  web:
    <<: *app
    command: waitress-serve --port 8080 --threads 16 --max-request-body-size 1024 web:app
    networks: [front, back]
    labels:
      skep.route: ${SHOP_HOST:-shop.localhost}:8080
      skep.uses: streams
    healthcheck:
      test: [CMD, curl, -fsS, "http://127.0.0.1:8080/health"]
      interval: 3s
      start_period: 1m
    deploy:
      replicas: 2
      update_config: { order: start-first, failure_action: rollback }

  worker:
    <<: *app
    command: python3 worker.py
    labels:
      skep.uses: streams,coordination
    deploy:
      replicas: 2 # one holds the lock, and the other stands by

  report:
    <<: *app
    command: python3 report.py
    labels:
      skep.schedule: "0 3 * * *"
      skep.time-zone: UTC

  migrate:
    <<: *app
    command: python3 migrate.py
    labels:
      skep.uses: streams
    depends_on:
      db: { condition: service_healthy }

  db:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db-password
    networks: [back]
    secrets: [db-password]
    volumes: [data:/var/lib/postgresql/data]
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]
      interval: 3s
      start_period: 1m

networks:
  front:
  back: { internal: true } # no route to the internet or to the host

secrets:
  db-password: { file: ./db-password.txt }

volumes:
  data:
