PYTHONPATH=$(dirname "$0")
export PYTHONPATH
exec python3 -B -m server "$@"
