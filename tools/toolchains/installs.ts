// Shell scripts for a `UserAccount`. The installation commands are read from the manual.
import { ManualPage } from '@seaworthy/test-support';

export function installFromTarballs(): string {
  return inNewProject('tarballs', commandsWith('npm pack'), '@seaworthy');
}

export function installFromGit(): string {
  return inNewProject('git', commandsWith('git+'), 'seaworthy');
}

/**
 * Builds the image from the sources, on a base image that has the account's toolchain. Then it starts a container from
 * the image, and writes to the server in it.
 */
export function buildImage(): string {
  return `
name=seaworthy-toolchain-$$
trap 'docker rm -fv $name || true; docker rmi $name $name-base || true' EXIT
base=\${SEAWORTHY_BASE_IMAGE:-seaworthy-base:bookworm}
docker image inspect "$base" >/dev/null || base=\${SEAWORTHY_BASE_IMAGE:-node:26-bookworm-slim}
docker buildx version || export DOCKER_BUILDKIT=0
docker build --force-rm -t $name-base -f - toolchain <<END
FROM $base
COPY . /opt/toolchain
ENV PATH=/opt/toolchain/bin:\\$PATH
END
mkdir context
git -C seaworthy archive HEAD | tar -x -C context
docker build --force-rm -t $name -f context/docker/Dockerfile --target server --build-arg BASE_IMAGE=$name-base context
docker run -d --name $name --network none $name --listen-clients 127.0.0.1:7400 --listen-peers 127.0.0.1:7500
test "$(docker exec $name node --version)" = "$(node --version)"
docker exec $name seaworthy --timeout 60s put greeting hello
test "$(docker exec $name seaworthy --timeout 60s get greeting)" = hello`;
}

function commandsWith(text: string): string {
  const block = ManualPage.read('start.md#installing')
    .blocks('sh')
    .find((commands) => commands.includes(text));
  if (block === undefined) throw new Error(`the guide to installing has no commands with "${text}"`);
  return block;
}

/** Installs into a project beside the clone, and uses the commands and libraries. A simulated run loads every package. */
function inNewProject(name: string, install: string, scope: string): string {
  return `
mkdir ${name}
cd ${name}
npm init --yes
${install}
for command in seaworthy seaworthy-server porcupine; do node_modules/.bin/$command --help; done
node --input-type=module -e "import { connect } from '${scope}/client'; import { startReplica } from '${scope}/replica';"
node_modules/.bin/seaworthy-chaos run --env sim --seeds 1 --duration 10s`;
}
