# Saves a job's record, verifies it under its key, and reads the table of results.
set -eux
askee run task.wasm --name published --sweep n=1..2 --output-dir out --f 0 -- {n}
test "$(wc -l <out/results.csv)" = 3
askee record published --output job.zip --license CC-BY-4.0 --json >saved.json
askee verify job.zip --all --signer "$(jq -r .signer saved.json)" --json | jq -e '.verdict == "verified" and .replays.equal == 2'
code=0; askee verify task.wasm || code=$?
test $code = 1
