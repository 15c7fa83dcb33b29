#!/usr/bin/env bash
# Builds deploy/Containerfile, and runs a command beside a podman service that has the image as `reference`.
#   engine.sh COMMAND…
# All of it happens in new namespaces, which end with the command. They have no route to the outside and their own /run,
# so nothing can be pulled, and a client finds no other engine.
set -euo pipefail
if (($$ != 1)); then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  HOME=$work unshare --net --pid --mount-proc --fork --kill-child "$0" "$@"
  exit
fi

here=$(dirname "$(realpath "$0")")
root=$(realpath "$here/../../../..")
export PATH=$here:$PATH CONTAINERS_CONF=~/containers.conf CONTAINERS_STORAGE_CONF=~/storage.conf TMPDIR=~
export DOCKER_HOST=unix://$HOME/podman.sock TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_HOST_OVERRIDE=localhost
export DISABLE_HC_SYSTEMD=true AARDVARK_NO_PROXY=1
cat >"$CONTAINERS_CONF" <<END
containers = {cgroups = "disabled", log_driver = "k8s-file", base_hosts_file = "none", keyring = false}
network = {network_backend = "netavark", network_config_dir = "$HOME/networks"}
engine = {runtime = "crun", cgroup_manager = "cgroupfs", events_logger = "file", lock_type = "file"}
END
cat >"$CONTAINERS_STORAGE_CONF" <<END
storage = {driver = "overlay", graphroot = "$HOME/storage", runroot = "/run/storage"}
END
chmod 755 ~
echo "127.0.0.1 localhost" >~/hosts
# Podman would replace a loopback address by public resolvers.
ip address add 10.87.0.1 dev lo
printf 'nameserver 10.87.0.1\noptions timeout:1\n' >~/resolv.conf
for file in hosts resolv.conf; do mount --bind ~/$file /etc/$file; done
# The containers need no cgroups of their own, and crun doesn't start where it sees both of their versions.
for folder in /run /sys/fs/cgroup; do mount -t tmpfs tmpfs $folder; done
ip link set lo up
# Otherwise a container of this network can't reach its own published port.
sysctl --quiet --ignore net.bridge.bridge-nf-call-iptables=0
# A bridge takes the lowest MAC address of its ports. Without this notice, containers lose their DNS when that changes.
sysctl --quiet net.ipv4.conf.all.arp_notify=1

# The modules of Testcontainers choose their start script by these names.
names=(reference docker.io/confluentinc/cp-kafka:{7.3.99,7.99.0,8.99.0} docker.io/apache/kafka:4.99.0)
# Podman 4.3 reports an exposed port as a binding, and Testcontainers for Node would wait for it to be published.
grep -v ^EXPOSE "$root/deploy/Containerfile" >~/Containerfile
podman build --quiet --pull-never -f ~/Containerfile "${names[@]/#/--tag=}" "$root"
podman system service --time 0 "$DOCKER_HOST" &
until [ -S ~/podman.sock ]; do kill -0 $! && sleep 0.1 || exit; done

"$@" && exit
for container in $(podman ps --all --format '{{.Names}}'); do
  echo "--- $container"
  podman logs --tail 30 "$container" 2>&1
done
exit 1
