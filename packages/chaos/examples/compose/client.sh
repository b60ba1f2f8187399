#!/bin/sh
# A client for the workload `set` on etcd, with curl and jq: each element is a key under the name of its set.
call() {
  curl --silent --show-error --fail --noproxy '*' --max-time 1 --data @- "http://$CHAOS_HOST:$CHAOS_PORT/v3/kv/$1"
}

while read -r op; do
  case $op in
    *'"f":"add"'*)
      if echo "$op" | jq '{key: "\(.key)/\(.value)" | @base64, value: .value | @base64}' | call put >/dev/null; then
        echo '{"type":"ok"}'
      else
        echo '{"type":"info"}'
      fi
      ;;
    *'"f":"read"'*)
      if found=$(echo "$op" | jq '{key: "\(.key)/" | @base64, range_end: "\(.key)0" | @base64}' | call range); then
        echo "$found" | jq --compact-output '{type: "ok", value: [.kvs[]?.value | @base64d | tonumber]}'
      else
        echo '{"type":"fail"}'
      fi
      ;;
  esac
done
