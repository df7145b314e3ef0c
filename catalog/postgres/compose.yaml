x-skep:
  name: postgres
  version: 15.0.0
  description: PostgreSQL 15 with automatic failover by Patroni, and one name for the primary
  tags: [database, sql]
  upgrades-from: ">=15.0.0 <16.0.0"
  upgrade-notes: >-
    PostgreSQL cannot open the files of another major version. Install this package under another name, copy the data with pg_dumpall
    and psql, and then point your applications to it
  inputs:
    MEMBERS:
      description: How many nodes keep a copy. From 3, no acknowledged commit is lost with a node
      type: number
      min: 1
      max: 7
      default: 3
    PASSWORD:
      description: The password of the user postgres
      type: word
      generate: password
    REPOSITORY:
      description: Where the scheduled backups go, as in swarmctl repository ls. Without one, there are none
      type: word
      default: ""
    SCHEDULE:
      description: When the backups run, in UTC
      default: "0 3 * * *"
    CLUSTER_KEY: { generate: instance }
    URL: { value: "postgresql://postgres:${PASSWORD}@${COMPOSE_PROJECT_NAME}:5432/postgres" }
  backup:
    repository: ${REPOSITORY}
    schedule: ${SCHEDULE}
  notes: |
    The primary is ${COMPOSE_PROJECT_NAME}:5432 on the network ${COMPOSE_PROJECT_NAME}_clients.
    The secrets ${COMPOSE_PROJECT_NAME}_url and ${COMPOSE_PROJECT_NAME}_password have the login.
    Members: ${MEMBERS}. With 1, losing its node loses all commits since the last backup. With 2, commits that were made while one
    member was down are on one node only. With 3 or more, every commit is on two nodes.

x-common: &common
  image: skep.internal/catalog/postgres:15.0.0
  init: true
  restart: always
  cap_drop: [ALL]

services:
  member:
    <<: *common
    build: image
    command: [python3, /app/member.py]
    hostname: member-{{.Task.Slot}}
    environment:
      MEMBERS: ${MEMBERS}
      TASK: "{{.Service.Name}}.{{.Task.Slot}}"
    secrets: [password, cluster-key]
    volumes: [data:/data]
    networks: [members]
    shm_size: 1g
    stop_grace_period: 2m # for the switchover and the last checkpoint
    healthcheck:
      test: [CMD, curl, -sS, --fail-with-body, "http://127.0.0.1:8009/health"]
      interval: 3s
      timeout: 10s
      retries: 200000 # the member decides itself when a restart helps
      start_period: 168h # a new member copies the whole database
    deploy:
      replicas: ${MEMBERS}
      placement: { max_replicas_per_node: 1 }
      labels:
        skep.uses: coordination
        skep.replicated: "true"

  primary:
    <<: *common
    command: [haproxy, -f, /app/haproxy.cfg]
    networks:
      members:
      clients: { aliases: ["${COMPOSE_PROJECT_NAME}"] }
    healthcheck:
      test: [CMD, curl, -sS, --fail-with-body, "http://127.0.0.1:8009/readable"]
      interval: 3s
      timeout: 5s
      retries: 15 # longer than a failover
      start_period: 168h
    deploy:
      replicas: 2
      placement:
        constraints: [engine.labels.skep.version != 0.3.0] # it does not resolve the members' host names
      update_config: { order: start-first }

networks:
  members: { internal: true }
  clients:
    internal: true
    labels: { skep.exported: "true" }

secrets:
  cluster-key: { environment: CLUSTER_KEY }
  password:
    environment: PASSWORD
    labels: { skep.exported: "true" }
  url:
    environment: URL
    labels: { skep.exported: "true" }

volumes:
  data:
    name: ${COMPOSE_PROJECT_NAME}_data-{{.Task.Slot}}
