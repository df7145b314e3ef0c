x-skep:
  name: redis
  version: 7.0.0
  description: Redis 7 on three nodes, with failover by Sentinel and one name for the primary
  tags: [database, cache]
  inputs:
    PASSWORD:
      description: The password of the default user
      type: word
      generate: password
    MAXMEMORY_MB:
      description: The limit for the data of each member; 0 for none
      type: number
      default: 0
    MAXMEMORY_POLICY:
      description: What happens at that limit
      choices: [noeviction, allkeys-lru, allkeys-lfu, volatile-lru, volatile-lfu, volatile-ttl]
      default: noeviction
    REPOSITORY:
      description: Where the scheduled backups go, as in swarmctl repository ls. Without one, there are none
      type: word
      default: ""
    CLUSTER_KEY: { generate: hex }
    URL: { value: "redis://:${PASSWORD}@${COMPOSE_PROJECT_NAME}:6379" }
  backup:
    repository: ${REPOSITORY}
  notes: |
    The primary is ${COMPOSE_PROJECT_NAME}:6379 on the network ${COMPOSE_PROJECT_NAME}_clients.
    The secrets ${COMPOSE_PROJECT_NAME}_url and ${COMPOSE_PROJECT_NAME}_password have the login.
    Replication is asynchronous: a failover can lose the acknowledged writes of about the last 5 seconds.

x-common: &common
  image: skep.internal/catalog/redis:7.0.0
  init: true
  restart: always
  cap_drop: [ALL]

x-check: &check
  interval: 3s
  timeout: 5s
  retries: 15 # longer than a failover
  start_period: 168h

services:
  member:
    <<: *common
    build: image
    command: [python3, /app/member.py]
    hostname: member-{{.Task.Slot}}
    environment:
      TASK: "{{.Service.Name}}.{{.Task.Slot}}"
      MAXMEMORY_MB: ${MAXMEMORY_MB}
      MAXMEMORY_POLICY: ${MAXMEMORY_POLICY}
    secrets: [password, cluster-key]
    volumes: [data:/data]
    networks: [members]
    stop_grace_period: 1m
    healthcheck:
      <<: *check
      test: [CMD, curl, -sS, --fail-with-body, "http://127.0.0.1:8009/health"]
    deploy:
      replicas: 3
      placement: { max_replicas_per_node: 1 }
      labels:
        skep.replicated: "true"

  primary:
    <<: *common
    command: [haproxy, -f, /app/haproxy.cfg]
    networks:
      members:
      clients: { aliases: ["${COMPOSE_PROJECT_NAME}"] }
    healthcheck:
      <<: *check
      test: [CMD, curl, -sS, --fail-with-body, "http://127.0.0.1:8009/primary"]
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
