#!/usr/bin/env bash
# Bare Debian 12 machines for BareMachines.cs: each has its own systemd, sshd, processes, files and address. What this script sets up
# lasts until its standard input ends, so nothing stays behind when a test run is killed.
#   bare-machines.sh base DIR               makes the system that machines begin with in DIR/base
#   bare-machines.sh start BASE DIR COUNT   starts machines, and writes "ADDRESS PID" of each; PID is that of its systemd
# Of "start", DIR then holds the key that logs in (key), the machines' own keys (known_hosts), and an ssh that knows both.
# To save the minutes that "base" takes each run, keep one: sleep infinity | bare-machines.sh base DIR & SKEP_BARE_BASE=DIR/base
set -euo pipefail

until_told() { echo ready; cat >/dev/null; }

make_base() {
  local mirror
  folder=$1
  trap 'rm -rf --one-file-system "$folder"' EXIT
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Codename: bookworm' 2>/dev/null | head -n 1 || true)
  debootstrap --variant=minbase --include=systemd-sysv,dbus,openssh-server,sudo,ca-certificates bookworm "$folder/base" \
    ${mirror:+"$mirror"} >"$folder/log" 2>&1 || { tail -n 20 "$folder/log" >&2; exit 1; }
  cd "$folder/base"
  rm -f var/cache/apt/archives/*.deb etc/ssh/ssh_host_*
  # How this machine reaches its mirror, the machines reach it, too.
  apt-config dump | grep -E '^Acquire::(http|https|Check)' >etc/apt/apt.conf.d/90outside || true
  cp -L /etc/resolv.conf etc/resolv.conf
  chroot . useradd --create-home --shell /bin/bash admin
  echo 'admin ALL=(ALL) NOPASSWD: ALL' >etc/sudoers.d/admin
  until_told
}

# One bridge in a namespace of its own joins the machines, so that no firewall of this machine is between them. This machine has the
# network's first address, and nothing beyond it can be reached.
make_network() {
  number=1
  until ip netns add "skep-bare-$number" 2>/dev/null; do
    number=$((number + 1))
    [ "$number" -lt 255 ] || { echo "every network from 10.213.1.0 to 10.213.254.0 is taken: ip netns ls" >&2; exit 1; }
  done
  network=10.213.$number namespaces=("skep-bare-$number")
  local bridge="ip -n skep-bare-$number"
  $bridge link add bridge type bridge
  $bridge address add "$network.254/24" dev bridge
  $bridge link set bridge up
  # Attempts to reach the internet fail immediately.
  ip netns exec "skep-bare-$number" sysctl -qw net.ipv4.ip_forward=1
  $bridge route add unreachable default
  ip link add "skep-bare-$number" type veth peer name outside netns "skep-bare-$number"
  ip address add "$network.1/24" dev "skep-bare-$number"
  ip link set "skep-bare-$number" up
  $bridge link set outside master bridge up
}

start_machine() {
  local name=machine-$1 address=$network.$((10 + $1)) namespace=skep-bare-$number-$1 files=$folder/machine-$1
  ip netns add "$namespace"
  namespaces+=("$namespace")
  ip -n "skep-bare-$number" link add "$name" type veth peer name eth0 netns "$namespace"
  ip -n "skep-bare-$number" link set "$name" master bridge up
  ip -n "$namespace" link set lo up
  ip -n "$namespace" address add "$address/24" dev eth0
  ip -n "$namespace" link set eth0 up
  ip -n "$namespace" route add default via "$network.254"

  mkdir -p "$files" "$cgroups/$namespace"
  ssh-keygen -q -t ed25519 -N '' -C "$name" -f "$files/ssh_host_ed25519_key"
  echo "$address $(cut -d ' ' -f 1,2 "$files/ssh_host_ed25519_key.pub")" >>"$folder/known_hosts"
  # Written out first: the process that starts the machine must have no other child than its systemd.
  local become systemd
  become=$(declare -f become_machine)
  bash -c "echo \$\$ >'$cgroups/$namespace/cgroup.procs' && exec \"\$@\"" bash \
    nsenter --net="/run/netns/$namespace" \
    unshare --cgroup --mount --uts --ipc --pid --fork --kill-child --propagation private \
    bash -euc "$become; become_machine \"\$@\"" bash "$base" "$files" "$name" "$folder/key.pub" \
    </dev/null >"$files/log" 2>&1 &
  machines+=($!)
  until systemd=$(cat "/proc/$!/task/$!/children") && [ -n "$systemd" ]; do
    kill -0 $! || { cat "$files/log" >&2; exit 1; }
  done
  echo "$address ${systemd% }"
}

# Runs as the first process of the new namespaces, and ends as systemd. All that the machine writes is in memory.
become_machine() {
  local base=$1 files=$2 name=$3 key=$4 device
  mount -t tmpfs tmpfs /mnt
  mkdir /mnt/{upper,work,root}
  mount -t overlay overlay -o "lowerdir=$base,upperdir=/mnt/upper,workdir=/mnt/work" /mnt/root
  cd /mnt/root
  echo "$name" >etc/hostname
  printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$name" >etc/hosts
  tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
  install -m 600 "$files/ssh_host_ed25519_key" etc/ssh/
  install -D -m 600 -o 1000 -g 1000 "$key" home/admin/.ssh/authorized_keys
  chown 1000:1000 home/admin/.ssh

  mount -t proc proc proc
  # The kernel's settings are the whole machine's, but for those of the network.
  mount --bind proc/sys/net proc/sys/net
  mount --bind proc/sys proc/sys
  mount -o remount,bind,ro proc/sys
  mount --bind /proc/sys/net proc/sys/net
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  mount -t tmpfs -o mode=755 tmpfs run
  mount -t tmpfs -o mode=755 tmpfs dev
  for device in null zero full random urandom tty; do
    touch "dev/$device"
    mount --bind "/dev/$device" "dev/$device"
  done
  mkdir dev/pts dev/shm
  mount -t devpts -o newinstance,ptmxmode=0666,mode=620,gid=5 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
  ln -s /proc/self/fd dev/fd
  mkdir run/outside
  pivot_root . run/outside
  cd /
  umount -l run/outside
  exec env -i container=skep-test PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd
}

end_machines() {
  local machine namespace
  exec 2>/dev/null # bash would tell of each machine that it was killed
  # The first process of a machine takes all others with it.
  for machine in "${machines[@]}"; do kill -KILL "$machine" || true; done
  wait
  for namespace in "${namespaces[@]}"; do
    ip netns del "$namespace"
    find "$cgroups/$namespace" -depth -type d -exec rmdir {} \; || true
  done
  rm -rf --one-file-system "$folder"
}

start_machines() {
  base=$1 folder=$2 machines=() namespaces=()
  cgroups=$(awk '$3 == "cgroup2" { print $2; exit }' /proc/mounts)
  trap end_machines EXIT
  ssh-keygen -q -t ed25519 -N '' -C test -f "$folder/key"
  for program in ssh scp; do
    printf '#!/bin/sh\nexec /usr/bin/%s -F none -i %s -o UserKnownHostsFile=%s -o BatchMode=yes "$@"\n' \
      $program "$folder/key" "$folder/known_hosts" >"$folder/$program"
    chmod +x "$folder/$program"
  done
  make_network
  for ((i = 1; i <= $3; i++)); do start_machine "$i"; done
  until_told
}

trap 'exit 130' INT TERM
case $1 in
  base) make_base "$2" ;;
  start) start_machines "$2" "$3" "$4" ;;
esac
