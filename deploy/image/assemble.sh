#!/usr/bin/env bash
# Collects the files of the image in FOLDER/programs and FOLDER/writable. The shell and its tools are this machine's.
#   assemble.sh EXECUTABLE FOLDER
set -euo pipefail
here=$(dirname "$(realpath "$0")") executable=$(realpath "$1")
rm -rf "${2:?}"/{programs,writable}
# BusyBox's own timeout would leave a zombie behind each probe.
programs=(bash busybox nc.openbsd getent grep nohup pgrep printenv timeout)
for program in "${programs[@]}"; do
  type -P $program >/dev/null || { echo "The image needs $program: install busybox, netcat-openbsd, procps."; exit 1; }
done
mkdir -p "$2"/{programs/usr/{bin,sbin,share/doc},writable}

cd "$2/programs"
ln -s usr/bin bin
install "$executable" Reference
install "$here"/{entrypoint,wait-for-port} usr/bin
for program in "${programs[@]}"; do
  install "$(type -P $program)" usr/bin
  for library in $(ldd usr/bin/$program 2>/dev/null | grep -o '/[^ ]*'); do install -D "$library" ".$library"; done
done
for package in bash busybox busybox-static netcat-openbsd coreutils grep procps \
  lib{c6,tinfo6,bsd0,md0,pcre2-8-0,systemd0,cap2,gcrypt20,gpg-error0,lzma5,zstd1,lz4-1}; do
  [ ! -e /usr/share/doc/$package/copyright ] || cp /usr/share/doc/$package/copyright usr/share/doc/$package
done
# In Confluent's images sh is bash, and scripts rely on it. BusyBox's nc lacks -z.
ln -s bash usr/bin/sh
for name in nc netcat; do ln -s nc.openbsd usr/bin/$name; done
for name in $(busybox --list); do [ -e "usr/bin/$name" ] || ln -s busybox "usr/bin/$name"; done
kafkas=(kafka-{acls,broker-api-versions,cluster,configs,console-consumer,console-producer,consumer-groups}
  kafka-{delete-records,dump-log,features,get-offsets,leader-election,log-dirs,metadata-quorum,reassign-partitions}
  kafka-{run-class,server-start,server-stop,storage,topics,transactions} zookeeper-{server-start,server-stop,shell})
for name in "${kafkas[@]}" "${kafkas[@]/%/.sh}" zkCli.sh zkServer.sh cub dub ub; do
  ln -s ../../Reference "usr/bin/$name"
done

script() { mkdir -p "$(dirname "$1")" && printf '#!/bin/sh\n%s\n' "$2" >"$1" && chmod +x "$1"; }
script usr/bin/start-kafka.sh 'exec /usr/bin/entrypoint container broker'
script usr/bin/start-zk.sh 'exec /usr/bin/entrypoint container ensemble'
for name in entrypoint.sh docker-entrypoint.sh; do ln -s usr/bin/entrypoint $name; done
script run.sh 'exec /usr/bin/entrypoint container'
for version in 3.{5,6,7,8,9}.{0..10}; do ln -s opt/bitnami/zookeeper "apache-zookeeper-$version-bin"; done

cd ../writable
link() { mkdir -p "$1" && for name in "${@:2}"; do ln -s /Reference "$1/$name"; done; }
for home in opt/kafka opt/bitnami/kafka; do link $home/bin "${kafkas[@]/%/.sh}"; done
for home in opt/bitnami/zookeeper opt/zookeeper-3.4.{6,13}; do link $home/bin zkCli.sh zkServer.sh; done
ln -s kafka opt/kafka_2.13-2.8.1
install -D -m 644 "$here/server.properties" opt/kafka/config/server.properties
mkdir -p opt/kafka/config/kraft etc/kafka/secrets
sed '/^#/d; s/bootstrap.servers=/voters=1@/' "$here/server.properties" >opt/kafka/config/kraft/server.properties
cp -r opt/kafka/config/kraft etc/kafka
printf 'dataDir=/tmp/zookeeper\nclientPort=2181\nmaxClientCnxns=0\n' |
  tee opt/kafka/config/zookeeper.properties >etc/kafka/zookeeper.properties

# People add their own lines to configure and ensure. Whether those fail or not, launch checks everything.
for name in confluent/docker/{configure,ensure} kafka/docker/configure{,Defaults}; do script etc/$name ''; done
for folder in etc/{confluent,kafka}/docker; do echo 'set -eu' >$folder/bash-config; done
script etc/confluent/docker/run 'for variable; do export "$variable"; done
/etc/confluent/docker/configure; /etc/confluent/docker/ensure; exec /etc/confluent/docker/launch --check-id'
# A script that skips run may have formatted with another id than CLUSTER_ID, as Testcontainers for Go does.
script etc/confluent/docker/launch '
[ "${1-}" != --check-id ] && kafka-storage info -c /etc/kafka/kafka.properties &>/dev/null && unset CLUSTER_ID
exec /usr/bin/entrypoint container'
script etc/kafka/docker/run 'for variable; do export "$variable"; done
for step in configureDefaults configure launch; do . /etc/kafka/docker/$step; done'
script etc/kafka/docker/launch 'exec start-kafka.sh'

for server in kafka zookeeper; do
  script opt/bitnami/scripts/$server/entrypoint.sh 'exec entrypoint "$@"'
  script opt/bitnami/scripts/$server/setup.sh ''
done
script opt/bitnami/scripts/kafka/run.sh 'exec start-kafka.sh'
script opt/bitnami/scripts/zookeeper/run.sh 'exec start-zk.sh'
# This is a liveness probe too, so it must pass without a quorum.
script opt/bitnami/scripts/zookeeper/healthcheck.sh '
echo ruok | nc -w "${ZOO_HC_TIMEOUT:-5}" localhost "${ZOO_PORT_NUMBER:-2181}" | grep imok || exec zkServer.sh status'
for name in kafka os log file validations; do install -m 644 "$here/bitnami.sh" opt/bitnami/scripts/lib$name.sh; done

printf 'root:x:0:0::/tmp:/bin/sh\nappuser:x:1000:1000::/tmp:/bin/sh\n' >etc/passwd
printf 'root:x:0:\nappuser:x:1000:\n' >etc/group
# A new volume gets the owner and the mode of the image's folder, so any user may write these.
mkdir -p -m 777 bitnami{,/kafka{,/data},/zookeeper{,/data}} conf data datalog kafka kafka-logs logs mnt \
  opt/zookeeper-3.4.{6,13}/data tmp{,/kraft-combined-logs} var{,/log,/lib{,/kafka{,/data},/zookeeper{,/data,/log}}}
chmod +t tmp

# Scripts for Confluent's images write into their working folder. Those for other images start in /, which an image
# can't make writable. So the working folder is Confluent's, with a link to each name in /. The links are relative, or
# a tool that walks this folder would walk the whole machine.
names=(* ../programs/*)
mkdir -p -m 777 home/appuser
for name in "${names[@]}"; do ln -s "../../${name##*/}" home/appuser; done
