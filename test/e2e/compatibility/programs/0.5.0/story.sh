# Asks what a job waits for, and what happened to one of its tasks.
set -eux
askee run task.wasm --name traced --sweep n=1 --output-dir out --f 0 -- {n}
askee jobs why traced --json | jq -e '.[0] | .tasks == [] and .machines'
askee jobs story traced n=1 --json | jq -e '.task == 0 and .name == "n=1" and (.events | length > 0)'
