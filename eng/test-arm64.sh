#!/usr/bin/env bash
# eng/test-arm64.sh TARBALL [BINARIES]: boots Debian's arm64 kernel in qemu, and joins it to an x86-64 manager from BINARIES (default: bin).
# It needs root on Debian. qemu-user is not enough, because it lacks the flags of clone(2) that the supervisor uses.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/prepare.sh"

make_machine() {
  local apt=(-q -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User=root -o "Dir::State=$PWD/apt"
    -o Dir::State::status=/dev/null -o "Dir::Cache=$PWD/apt") kernel file
  mkdir -p apt/lists/partial machine/{dev,proc,sys,tmp,run,usr/local}
  apt-get "${apt[@]}" update
  kernel=$(apt-cache "${apt[@]}" depends linux-image-cloud-arm64 | sed -n 's/ *Depends: //p')
  apt-get "${apt[@]}" download "$kernel" busybox-static libc6 libssl3
  dpkg-deb -x linux-image*.deb kernel
  for file in busybox*.deb lib*.deb; do dpkg-deb -x "$file" machine; done
  find kernel \( -name 'virtio*.ko' -o -name '*failover.ko' \) -exec cp {} machine/ \;
  tar -C machine/usr/local --strip-components=1 -xf "$1"
  cat >machine/init <<'INIT'
#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev; mount -t cgroup2 cgroup /sys/fs/cgroup
for module in virtio_ring virtio virtio_mmio failover net_failover virtio_net; do [ ! -e /$module.ko ] || insmod /$module.ko; done
ip link set lo up; ip link set eth0 up; ip address add 192.0.2.2/24 dev eth0
date -s "@$now"
PATH=/bin:/usr/local/bin
swarmctl version
swarmd --hostname arm --join-addr 192.0.2.1:4242 --join-token "$token" --listen-control-api /run/swarmd.sock --data-path-addr none
INIT
  chmod 755 machine machine/init
  (cd machine && find . | cpio -o -H newc) >initrd
}

# shows PATTERN ARGUMENT...: waits until swarmctl prints the pattern.
shows() {
  local end=$((SECONDS + 300))
  until swarmctl "${@:2}" 2>&1 | tee output | grep -E "$1"; do
    [ $SECONDS -lt $end ] || die "swarmctl ${*:2} did not print '$1': $(cat output; tail -n 20 arm.log)"
    sleep 1
  done
}

try_cluster() {
  ip link set lo up
  ip tuntap add arm mode tap
  ip address add 192.0.2.1/24 dev arm
  ip link set arm up
  export SWARM_SOCKET=$PWD/swarm.sock
  swarmd -d state --hostname x86 --listen-control-api "$SWARM_SOCKET" --listen-remote-api 192.0.2.1:4242 --data-path-addr none \
    --engine-addr "unix://$PWD/none" >x86.log 2>&1 &
  shows READY node ls
  qemu-system-aarch64 -machine virt -cpu cortex-a72 -smp 2 -m 2048 -display none -serial file:arm.log -kernel kernel/boot/vmlinuz-* \
    -initrd initrd -netdev tap,id=net,ifname=arm,script=no,downscript=no -device virtio-net-device,netdev=net \
    -append "quiet now=$(date +%s) token=$(swarmctl cluster inspect default | sed -n 's/^ *Worker: //p')" &
  shows 'arm .*READY' node ls
  echo honey | swarmctl secret create word
  swarmctl service create --name both --mode global --secret word --runtime process --command /bin/sh --args -c \
    --args 'echo $(uname -m) $(cat /run/secrets/word); exec sleep 1000'
  shows 'aarch64 honey' service logs both
  shows 'x86_64 honey' service logs both
  swarmctl node promote arm
  shows 'arm .* REACHABLE' node ls

  # With two managers, a write needs both.
  swarmctl service update both --force --detach=false
  say "The mixed cluster works."
}

if [ "${1:-}" = --inside ]; then
  try_cluster
  exit
fi
[ -f "${1:-}" ] || die "usage: eng/test-arm64.sh TARBALL [BINARIES]; ./run --package --arch arm64 builds the tarball"
need_packages qemu-system-arm:qemu-system-aarch64 cpio:cpio iproute2:ip
tarball=$(realpath "$1") PATH=$(realpath "${2:-$root/bin}"):$PATH work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
quietly arm64-machine make_machine "$tarball"
unshare --net --pid --fork --kill-child --mount-proc "$root/eng/test-arm64.sh" --inside
