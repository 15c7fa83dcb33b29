# The functions of Bitnami's libraries that the scripts in its Helm charts call.

info() { echo "INFO $*" >&2; }
warn() { echo "WARN $*" >&2; }
error() { echo "ERROR $*" >&2; }
is_boolean_yes() { [[ ${1,,} =~ ^(1|yes|true)$ ]]; }
is_empty_value() { [ -z "${1-}" ]; }

# retry_while COMMAND [TRIES] [SECONDS]
retry_while() {
  local words left=${2:-12}
  read -ra words <<<"$1"
  until "${words[@]}"; do ((--left > 0)) && sleep "${3:-5}" || return; done
}

# replace_in_file FILE PATTERN REPLACEMENT. The file may be a mount, which sed -i can't replace.
replace_in_file() {
  local text
  text=$(sed -E $'s\1'"$2"$'\1'"$3"$'\1g' "$1") && printf '%s\n' "$text" >"$1"
}

# kafka_common_conf_set FILE KEY VALUE
kafka_common_conf_set() {
  local others
  others=$(sed "/^ *${2//./\\.} *=/d" "$1") && printf '%s\n' "$others" "$2=$3" >"$1"
}

kafka_server_conf_set() { kafka_common_conf_set "$KAFKA_CONF_FILE" "$@"; }
