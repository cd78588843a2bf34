# Writes each result to two places, repeats the command, and reads a task's story.
set -eux
sweep() { askee run task.wasm --name growth --sweep n=1..2 --output-dir out --results 'a/{n}.txt' --results 'b/{n}.txt' --f 0 -- {n}; }
sweep
sweep
test "$(cat a/1.txt b/2.txt | paste -sd ' ')" = '1 2'
id=$(askee jobs --json | jq -r '.[] | select(.job.name == "growth") | .id')
curl -s --unix-socket "$XDG_DATA_HOME/askee/control.sock" "http://askee/v1/campaigns/$id/story?task=0" | jq -e '.events | length > 0'
