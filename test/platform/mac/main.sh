#!/bin/sh
# `npm run test:platform -- mac [FILE…]`: runs the tests of `npm test` on Linux, as an ordinary user, with those traits of a Mac that
# tests tend to trip over. It cannot imitate a Mac's system calls or programs.
set -eu

folder=$(mktemp -d /tmp/askee-mac-XXXXXX)
trap 'rm -rf "$folder"' EXIT
trap 'exit 130' INT TERM
# A Mac's temporary folder has 48 characters, and its real path begins with a further "/private".
TMPDIR=$(printf '%s/%048d' "$folder" 0 | cut -c1-48)
mkdir "$TMPDIR-private" "$folder/home"
ln -s "$TMPDIR-private" "$TMPDIR"
# Node and D-Bus look the user up.
{ echo "mac:x:501:20::$folder/home:/bin/sh"; cat /etc/passwd; } >"$folder/passwd"

# A Mac's loopback has one IPv4 address, where Linux has all of 127.0.0.0/8.
TMPDIR=$TMPDIR/ HOME=$folder/home unshare --map-root-user --net --mount sh -ec '
  mount --bind "$HOME/../passwd" /etc/passwd
  ip link set lo up
  ip address del 127.0.0.1/8 dev lo
  ip address add 127.0.0.1/32 dev lo
  exec unshare --map-user=501 --map-group=20 node node_modules/vitest/vitest.mjs run --project="unit*" \
    --reporter=default --reporter=./test/runner/summary.reporter.ts "$@"
' mac "$@"
