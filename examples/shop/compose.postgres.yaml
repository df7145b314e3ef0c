# The shop on the package postgres, installed as the stack "db":
#   swarmctl catalog install postgres db
#   swarmctl stack deploy -c compose.yaml -c compose.postgres.yaml
services:
  db: !reset null
  migrate:
    depends_on: !reset null

networks:
  back: !override { external: true, name: db_clients }

secrets:
  db-password: !override { external: true, name: db_password }

volumes:
  data: !reset null
