# Names a sweep, finds it in the queue, and lists the volunteers.
set -eux
askee run task.wasm --name docking --priority 10 --sweep seed=1..2 --output-dir results --f 0 -- {seed}
test "$(cat results/seed=2.out)" = 2
askee campaigns --json | jq -e '.[] | select(.job.name == "docking") | .priority == 10 and .accepted == 2'
askee volunteers --limit 100000 --json | jq -e '.matches == 1 and (.volunteers[0].node | startswith("12D3"))'
