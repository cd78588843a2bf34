# A workflow tool's table names the file or the folder of each result.
set -eux
mkdir job
cd job
printf 'word,out,dir\nalpha,%s/elsewhere/first.txt,../results\n' "$(dirname "$PWD")" >table.csv
askee run ../task.wasm --params table.csv --results {out} --f 0 -- {word}
test "$(cat ../elsewhere/first.txt)" = alpha
askee run ../task.wasm --params table.csv --results {dir}/{word}.txt --local --all -- {word}
test "$(cat ../results/alpha.txt)" = alpha
