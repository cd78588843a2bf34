# Replaces libtool in the library recipes, where it would take longer than the compiler. A .lo file is an object, and a .la file an archive.
while [ "${1#--}" != "$1" ]; do
  option=$1
  shift
  [ "$option" != --mode=compile ] || exec "$@"
done
members=
for word; do
  if [ "$previous" = -o ]; then output=$word; else case $word in *.lo | *.la) members="$members $word" ;; esac; fi
  previous=$word
done
rm -f "$output"
exec ar qcsL "$output" $members
