# Installs and starts the third-party programs that the stages of .ci/run need.
programs=$scratch/programs
PATH=$PATH:$programs/bin:/usr/sbin
preparation=

# The programs that some tests need, each with its package in Debian and Ubuntu. Without them, those tests are skipped.
declare -A PACKAGE_OF=(
  [dockerd]=docker.io [docker-compose]=docker-compose [iptables]=iptables [debootstrap]=debootstrap [chromium]=chromium
  [etcd]=etcd-server [etcdctl]=etcd-client [prometheus]=prometheus [nats-server]=nats-server [pg_ctlcluster]=postgresql
  [mkfs.ext4]=e2fsprogs [curl]=curl [openssl]=openssl [redis-server]=redis-server [tc]=iproute2
  [sshd]=openssh-server [faketime]=faketime [python3]=python3 [jq]=jq
  [mariadbd]=mariadb-server-core [mariadb]=mariadb-client-core [erl]=erlang-base [zookeeper]=zookeeper
)
# The nightly tests of the runner start servers in these languages.
declare -A LANGUAGES=([go]=golang-go [javac]=default-jdk-headless [ruby]=ruby [rustc]=rustc)
# Kubernetes, Helm, Bun, Deno, MinIO and SeaweedFS come from conda-forge, and systemd is not added to a machine that has none.
OTHER_PROGRAMS=(promtool kube-apiserver kube-controller-manager kube-scheduler kubectl helm bun deno minio weed systemd-analyze)

has() {
  case $1 in
    docker-compose) docker compose version || command -v docker-compose ;;
    zookeeper) [ -e /usr/share/zookeeper/bin/zkServer.sh ] ;;
    chromium) find_browser ;;
    *) command -v "$1" ;;
  esac >/dev/null 2>&1
}

find_browser() {
  command -v "${CHROMIUM_PATH:-chromium}" || command -v google-chrome
}

# Runs a command as root. sudo is used only if CI_SUDO allows it.
as_root() {
  if [ "$(id -u)" -eq 0 ]; then
    "$@"
  elif [ -n "${CI_SUDO:-}" ]; then
    sudo -n env "PATH=$PATH" "$@"
  else
    echo "not root, and CI_SUDO is not set: did not run $*" >&2
    return 1
  fi
}

# Installs only what is missing: docker.io would replace a Docker engine from another source.
install_packages() {
  local program packages=()
  local -n package_of=${1:-PACKAGE_OF}
  for program in "${!package_of[@]}"; do has "$program" || packages+=("${package_of[$program]}"); done
  [ "${#packages[@]}" -gt 0 ] || return 0
  # Runlevel 1 keeps servers from being started.
  as_root apt-get update &&
    as_root env RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "${packages[@]}"
}

install_languages() {
  install_packages LANGUAGES
}

check_programs() {
  local program missing=()
  for program in "${!PACKAGE_OF[@]}" "${OTHER_PROGRAMS[@]}"; do has "$program" || missing+=("$program"); done
  [ "${#missing[@]}" -gt 0 ] || return 0
  echo "MISSING: ${missing[*]}. The tests that need them are skipped."
  return 1
}

install_from_conda_forge() {
  local packages=()
  has kube-apiserver || packages+=(kubernetes-server kubernetes-client)
  has helm || packages+=(kubernetes-helm)
  has bun || packages+=(bun)
  has deno || packages+=(deno)
  has minio || packages+=(minio-server)
  has weed || packages+=(seaweedfs)
  [ "${#packages[@]}" -gt 0 ] || return 0
  has micromamba || { echo 'no micromamba'; return; }
  micromamba create -y -q -p "$programs" -c conda-forge "${packages[@]}"
}

start_docker() {
  docker info >/dev/null 2>&1 && return
  setsid dockerd >"$logs/dockerd.log" 2>&1 </dev/null &
  echo $! >"$scratch/dockerd.pid"
  for _ in $(seq 60); do
    docker info >/dev/null 2>&1 && return
    sleep 1
  done
  tail -n 20 "$logs/dockerd.log"
  return 1
}

# Where the official Node image cannot be pulled, a base image is made from the distribution's packages.
base_image() {
  timeout 120 docker pull -q node:26-bookworm-slim >/dev/null 2>&1 || as_root bash tools/offline-base-image.sh
}

stop_docker() {
  local pid
  { pid=$(cat "$scratch/dockerd.pid") && kill "$pid" && timeout 30 tail --pid "$pid" -f /dev/null; } 2>/dev/null
}

# once FUNCTION: runs a preparation for the first stage that needs it. It is no test: if it fails, the steps fail and say why.
once() {
  mkdir "$scratch/$1" 2>/dev/null || return 0
  "$1" >"$logs/$1.log" 2>&1 </dev/null || tail -n 20 "$logs/$1.log"
}

# A warning, or with CI_REQUIRE_PROGRAMS a step that fails.
required_on_request() {
  if [ -n "${CI_REQUIRE_PROGRAMS:-}" ]; then setup_step "$@"; else "${@:2}"; fi
}

# prepare_in_background STAGE…: installing mostly waits for downloads and the disk, and the build leaves a core idle.
prepare_in_background() {
  {
    if [[ $* =~ unit|integration|system|extended|tooling|nightly ]] && command -v apt-get >/dev/null; then once install_packages; fi
    if [[ $* =~ integration|system|extended|tooling|nightly ]]; then
      once start_docker
      once base_image
    fi
  } &
  preparation=$!
}

await_preparation() {
  ! kill -0 "$preparation" 2>/dev/null || echo 'waiting for the installation of programs'
  [ -z "$preparation" ] || wait "$preparation"
  preparation=
}

need_programs() {
  await_preparation
  once install_from_conda_forge
  if CHROMIUM_PATH=$(find_browser); then export CHROMIUM_PATH; else unset CHROMIUM_PATH; fi
  required_on_request 'programs of others' check_programs
}

need_languages_and_base_image() {
  if command -v apt-get >/dev/null; then once install_languages; fi
  # The compose files of the examples build on this image where no other can be pulled.
  docker image inspect node:26-bookworm-slim >/dev/null 2>&1 || export SEAWORTHY_BASE_IMAGE=seaworthy-base:bookworm
}
