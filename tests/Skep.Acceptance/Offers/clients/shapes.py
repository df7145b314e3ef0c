"""Launches tasks in the shapes that Jenkins, mesos-compose and Airflow send, and prints their last updates. Usage: shapes.py PORT"""
import json
import sys
import urllib.request

opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
headers = {"Content-Type": "application/json", "Accept": "application/json"}


def post(**call):
    return opener.open(urllib.request.Request(f"http://127.0.0.1:{sys.argv[1]}/api/v1/scheduler", json.dumps(call).encode(), headers))


stream = post(type="SUBSCRIBE", subscribe={"framework_info": {"name": "shapes", "user": "nobody", "failover_timeout": 600}})
headers["Mesos-Stream-Id"] = stream.headers["Mesos-Stream-Id"]
events = (json.loads(stream.read(int(length))) for length in iter(stream.readline, b""))
framework = next(events)["subscribed"]["framework_id"]
offers, latest = {}, {}


def call(kind, **fields):
    post(type=kind.upper(), framework_id=framework, **{kind: fields})


def read():
    event = next(events)
    offers.update({offer["id"]["value"]: offer for offer in event.get("offers", {}).get("offers", [])})
    if status := event.get("update", {}).get("status"):
        latest[status["task_id"]["value"]] = status
        if "uuid" in status:
            call("acknowledge", **{key: status[key] for key in ("agent_id", "task_id", "uuid")})


def launch(name, **task):
    while not offers:
        read()
    offer = offers.popitem()[1]
    resources = [{"name": kind, "type": "SCALAR", "scalar": {"value": value}} for kind, value in (("cpus", "0.1"), ("mem", "64"))]
    task.update(name=name, task_id={"value": name}, agent_id=offer["agent_id"], resources=resources)
    call("accept", offer_ids=[offer["id"]], filters={"refuse_seconds": 0}, operations=[{"type": "LAUNCH", "launch": {"task_infos": [task]}}])


def wait(name, passing=("TASK_STARTING", "TASK_RUNNING")):
    while name not in latest or latest[name]["state"] in passing:
        read()


def show(name, **until):
    wait(name, **until)
    print(name, latest[name]["state"], latest[name].get("message", latest[name].get("healthy")), flush=True)


def container(network, parameters, **docker):
    pairs = [{"key": key, "value": value} for key, value in parameters.items()]
    return {"type": "DOCKER", "docker": {"image": "busybox:latest", "network": network, "parameters": pairs, **docker}}


def compose(network, parameters):
    return {**container("USER", {"volume-driver": "local", **parameters}), "linux_info": {}, "network_infos": [{"name": network}]}


quick = {"delay_seconds": 0, "interval_seconds": 0.2, "grace_period_seconds": 60, "consecutive_failures": 2}
launch(
    "server",
    command={"value": "cd $MESOS_SANDBOX; echo 'exit 0' >agent.jar; tar -cf - agent.jar | gzip >all.tgz; httpd -f -p 8080"},
    container=compose("ci", {"net-alias": "controller", "ulimit": "nofile=512:512"}),
    health_check={"type": "HTTP", "http": {"port": 8080, "path": "/agent.jar"}, **quick},
    kill_policy={"grace_period": {"nanoseconds": 3600 * 10**9}},
)
show("server", passing=["TASK_STARTING"])

# Only the task's own network has this name.
launch(
    "jenkins",
    command={"value": "test -O $MESOS_SANDBOX/agent.jar && sh $MESOS_SANDBOX/agent.jar", "user": "1000",
             "uris": [{"value": "http://controller:8080/all.tgz"}]},
    container=container("USER", {"net": "ci"}),
)
launch(
    "compose",
    command={"shell": False, "value": "sh", "arguments": ["-c", "echo $MESOS_EXECUTOR_ID $MESOS_CONTAINER_NAME | grep 'compose shapes.3.'"]},
    container=compose("default", {}),
)
dags = {"container_path": "/dags", "mode": "RW", "source": {"docker_volume": {"driver": "local", "name": "dags"}}}
launch(
    "airflow",
    command={"shell": "true", "value": "test -f /host/passwd && echo >/dags/done"},
    container={**container("BRIDGE", {"volume": "/etc:/host:ro"}, privileged="false", force_pull_image="true"), "volumes": [dags]},
)
launch("missing", command={"value": "true", "uris": [{"value": "/absent"}]})
launch("sick", command={"value": "busybox nc -l -p 8081; sleep 1000"}, health_check={"type": "TCP", "tcp": {"port": 8081}, **quick})
launch(
    "frozen",
    command={"value": "python3 -c \"import socket, signal; s = socket.create_server(('127.0.0.1', 8082)); signal.pause()\""},
    health_check={"type": "HTTP", "http": {"port": 8082}, **quick, "timeout_seconds": 0.5, "grace_period_seconds": 5},
)
for name in ("jenkins", "compose", "airflow", "missing", "sick", "frozen"):
    show(name)

# An engine that lacks a capability itself, as in CI, creates this container but cannot start it.
launch("privileged", command={"value": "true"}, container=container("BRIDGE", {}, privileged="true"))
wait("privileged")

# As PID 1, the server ignores SIGTERM.
call("kill", task_id={"value": "server"})
call("kill", task_id={"value": "server"}, kill_policy={"grace_period": {"nanoseconds": 0}})
show("server")
