# Inspects a job with a failed task by its name, fetches it, and deletes it.
set -eux
code=0; askee run task.wasm --name survey --sweep word=good,fail --output-dir results --f 0 -- {word} || code=$?
test $code = 1
test "$(askee results survey --stderr word=fail)" = failed
code=0; askee results survey --output-dir copy --json >results.json || code=$?
test $code = 1
jq -e '[.tasks[].name] == ["word=good", "word=fail"]' results.json
cmp copy/word=good.out results/word=good.out
askee campaigns delete survey
askee campaigns --json | jq -e 'all(.job.name != "survey")'
