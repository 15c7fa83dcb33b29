#!/bin/sh
# Makes the files for the two secrets that the manifests mount, and the settings for clients:
#   deploy/kubernetes/make-secrets.sh NAMESPACE FOLDER
#   kubectl -n NAMESPACE create secret generic ensemble --from-file=FOLDER/ensemble
#   kubectl -n NAMESPACE create secret generic broker --from-file=FOLDER/broker
# Another run keeps the authority and the passwords, and renews the certificates, which are valid for a year.
set -eu
[ $# -eq 2 ] || { echo "usage: $0 NAMESPACE FOLDER" >&2; exit 2; }
namespace=$1
umask 077
mkdir -p "$2/ensemble" "$2/broker" "$2/client"
cd "$2"

[ -f ca-key.pem ] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
  -subj "/CN=Reference in $namespace" -addext keyUsage=critical,keyCertSign -keyout ca-key.pem -out ca.pem

# issue NAME HOSTS writes a key store, which is the key followed by its certificate.
issue() {
  openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1/keystore.pem"
  openssl req -x509 -key "$1/keystore.pem" -CA ca.pem -CAkey ca-key.pem -days 365 -subj "/CN=$1" \
    -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \
    -addext "subjectAltName=$2" >>"$1/keystore.pem"
  cp ca.pem "$1/"
}
issue ensemble DNS:ensemble-1.ensemble,DNS:ensemble-2.ensemble,DNS:ensemble-3.ensemble
issue broker "DNS:*.broker.$namespace.svc,DNS:broker.$namespace.svc,DNS:broker"

[ -f admin.password ] || openssl rand -hex 16 >admin.password
password=$(cat admin.password)
module=org.apache.kafka.common.security.plain.PlainLoginModule
echo "KafkaServer { $module required user_admin=\"$password\"; };" >broker/broker.jaas

cat >client/client.properties <<END
bootstrap.servers=broker.$namespace.svc:9092
security.protocol=SASL_SSL
sasl.mechanism=PLAIN
sasl.jaas.config=$module required username="admin" password="$password";
ssl.truststore.type=PEM
ssl.truststore.certificates=$(tr '\n' ' ' <ca.pem)
END
