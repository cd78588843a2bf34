# Lists what a record would publish, saves it, reads its results without an agent, and checks for alarms.
set -eux
askee run task.wasm --name listed --sweep n=1..2 --output-dir out --f 0 -- {n}
askee record listed --output job.zip --dry-run --json | jq -e '.tasks == 2 and any(.contents[]; .kind == "results")'
test ! -e job.zip
askee record listed --output job.zip
XDG_DATA_HOME=$PWD python3 -c 'import askee; assert [one.text.strip() for one in askee.results("job.zip")] == ["1", "2"]'
python3 -c 'import askee; assert list(askee.read_table("out/results.csv")["n"]) == [1, 2]'
askee alarms --json | jq -e 'length == 0'
