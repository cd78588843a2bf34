# A second stage gets the folder of a sweep with its table, whatever the parameter is called.
set -eux
askee run task.wasm --local --all --sweep task=1..2 --output-dir stage -- {task}
askee run task.wasm --files stage --dry-run -- x >listing 2>&1
grep -E '^ +[0-9]+ +stage/results.csv' listing
