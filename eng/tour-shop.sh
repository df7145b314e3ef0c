# Sourced by the tour: shows examples/shop as the stack "tour". Its containers run on node-1, because a machine has only one data path.

engine_socket=${DOCKER_HOST:-unix:///var/run/docker.sock}
on_engine() { DOCKER_HOST=$engine_socket timeout --foreground "$@"; }

# Prints why this machine cannot run the shop, or nothing.
shop_obstacle() {
  if [[ $engine_socket != unix://* ]] || ! on_engine 10 docker version >/dev/null 2>&1; then
    echo "it needs a local Docker Engine, and none responds at $engine_socket"
  elif [ "$(id -u)" != 0 ]; then
    echo "its overlay network needs root; try sudo ./run"
  elif ! type nft ip curl >/dev/null 2>&1; then
    echo "it needs the packages nftables, iproute2 and curl"
  elif ip link show sk-transit >/dev/null 2>&1; then
    echo "another Skep node uses this machine's network; deploy examples/shop to its cluster instead"
  elif on_engine 10 docker volume inspect tour_data >/dev/null 2>&1; then
    echo "the engine already has a volume tour_data; if an earlier tour left it, run docker volume rm tour_data"
  fi
}

# Fails with the reason in $no_shop.
deploy_shop() {
  local image
  no_shop=$(swarmctl node inspect node-1 | sed -nE 's/.*skep\.data-path\.unavailable[ :=]*/node-1 has no data path: /p')
  [ -z "$no_shop" ] || return 1
  for image in $(grep -hoE '(debian|postgres):[a-z0-9.-]+' examples/shop/{app/Dockerfile,compose.yaml}); do
    on_engine 10 docker image inspect "$image" >/dev/null 2>&1 || on_engine 180 docker pull "$image" ||
      { no_shop="the engine could not pull $image"; return 1; }
  done
  cp -r examples/shop "$state/shop"
  head -c 18 /dev/urandom | base64 >"$state/shop/db-password.txt"
  local deploy=(swarmctl stack deploy -c "$state/shop/compose.yaml" --timeout 2m tour)
  prompt "${deploy[*]}"
  SHOP_HOST=shop.localhost on_engine 600 "${deploy[@]}" || { no_shop="its deployment failed or timed out, as shown above"; return 1; }
}

# Fails with the reason in $no_shop.
use_shop() {
  local url=https://shop.localhost:${ports[https]} order='{"id": "first", "product": "honey", "quantity": 2}'
  local curl=(curl -fsS --max-time 15 --noproxy '*' --cacert "$state/ca.pem" --resolve "shop.localhost:${ports[https]}:127.0.0.1")
  no_shop="it was deployed, but does not work; see swarmctl stack why tour"
  show swarmctl stack services tour

  tell "Place an order over HTTPS. It goes to a topic, and the worker that holds the lock stores it in PostgreSQL"
  prompt "swarmctl route ca > ca.pem"
  swarmctl route ca >"$state/ca.pem" && until_true 30 "${curl[@]}" "$url/health" || return 1
  prompt "curl --cacert ca.pem $url/orders -d '$order'"
  "${curl[@]}" "$url/orders" -d "$order" && until_true 30 "${curl[@]}" "$url/orders/first" || return 1

  tell "Run the nightly job now"
  show swarmctl service run tour_report --detach=false --timeout 1m || return 1
  show swarmctl stack logs tour worker report
  tell "The shop is at http://shop.localhost:${ports[http]}"
}

show_shop() {
  if [ -z "$no_shop" ]; then
    tell "Deploy examples/shop: a web service, PostgreSQL, a worker and a nightly job"
    if deploy_shop && use_shop; then return; fi
  fi
  tell "Skipping the shop of examples/shop: $no_shop."
}

# The daemon removes its links and firewall rules after the last task that needs them, so it must still run.
remove_shop() {
  [ -d "$state/shop" ] || return 0
  timeout 60 swarmctl stack rm --volumes tour >/dev/null 2>&1 || true
  until_true 30 sh -c '! ip link show sk-transit' || say "Skep's links and firewall rules remain until the next reboot."
}
