# shellcheck shell=bash
# Checks that print a line each. A script ends with 1 when `failed` is 1.

failed=0
check() { # NAME COMMAND...
  local name=$1
  shift
  if "$@"; then echo "ok: $name"; else
    echo "FAILED: $name"
    failed=1
  fi
}
# Polls COMMAND for up to SECONDS.
within() { # SECONDS COMMAND...
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$end" ] || return 1
    sleep 0.2
  done
}
# Shows what COMMAND printed only if it fails.
quietly() { # COMMAND...
  local output
  output=$("$@" 2>&1) || {
    echo "$output"
    return 1
  }
}
