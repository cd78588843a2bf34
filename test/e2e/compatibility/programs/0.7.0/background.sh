# Runs an agent of its own in the background, shows and checks its codes, and repairs its data.
set -eux
trap 'askee stop --data own' EXIT
askee start --data own --listen /ip4/127.0.0.1/tcp/0 --network local --no-mdns --json | jq -e '.started and .node and .socket'
askee pair --data own --json | jq -e '.code and .state == "waiting"'
askee personality code code.txt --data own
askee personality check --code code.txt --data own --json | jq -e .own
askee stop --data own --json | jq -e .stopped
code=0; askee jobs why --data own || code=$?
test $code = 3
echo garbage >own/trust.db
askee data repair --data own --json
test -f own/set-aside/*/trust.db
