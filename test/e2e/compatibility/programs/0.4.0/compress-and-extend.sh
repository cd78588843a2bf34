# Compresses a returned file, extends the sweep, and fetches the job into the same folder.
set -eux
askee run task.wasm --name growing --sweep n=1..1 --output-dir out --f 0 -- {n} table.csv
gzip out/n=1.files/table.csv
askee run task.wasm --name growing --sweep n=1..2 --output-dir out --f 0 -- {n} table.csv
test "$(cat out/n=2.files/table.csv)" = 2
echo '# checked' >>out/n=2.out
askee results growing --output-dir out
test "$(ls out/n=1.files)" = table.csv.gz
test "$(tail -1 out/n=2.out)" = '# checked'
