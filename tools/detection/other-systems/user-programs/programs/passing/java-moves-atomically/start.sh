home=$(dirname "$0")
exec java -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Djava.io.tmpdir="$home" -cp "$home" Server "$@"
