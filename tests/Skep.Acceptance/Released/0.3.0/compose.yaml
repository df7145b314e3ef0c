name: wiki
services:
  store:
    image: wiki:1
    entrypoint: [/busybox, sleep, "1000"]
    stop_signal: SIGKILL
    network_mode: host
    secrets: [key]
    volumes: ["files:/files", "/bin/busybox:/busybox:ro"]
    deploy: { replicas: "${REPLICAS:-0}", update_config: { monitor: 500ms } }
  web:
    image: wiki:1
    environment: { EDITION: "${EDITION:-2}" }
    labels: { skep.route: "wiki.localhost:80" }
    deploy: { replicas: 0 }
secrets:
  key: { file: ./key.txt }
volumes:
  files:
