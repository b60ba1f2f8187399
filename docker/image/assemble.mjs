// Lays out the files of the image. The Dockerfile runs the copy of this folder that is in the server's bundle: `node
// image/assemble.mjs /image` writes /image/opt for /opt/seaworthy, and /image/bin for /usr/local/bin.
// Each command is installed in two forms: as a single file, and as a program that is extracted from that file and
// starts from a compile cache.
import { execFileSync, fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** How `bundleStandalone` marks the program within a single file. */
const PROGRAM = /^\/\/ BEGIN program\.cjs\n([^]*)^\/\/ END program\.cjs$/m;
const EXECUTABLE = { mode: 0o755 };
const WARM_UP_TIMEOUT_MS = 60_000;
/** A server that is ready saves its cache within this time. */
const SAVE_CACHE_MS = 200;

const [opt, bin] = [join(process.argv[2], 'opt'), join(process.argv[2], 'bin')];
const read = (name) => readFileSync(new URL(name, import.meta.url), 'utf8');

/** Returns the path of the command's launcher. */
function addCommand(name) {
  const singleFile = read(`../${name}.mjs`);
  const program = PROGRAM.exec(singleFile)?.[1];
  if (program === undefined) throw new Error(`${name}.mjs was not bundled together with this script`);
  const launcher = join(opt, name, 'launch.cjs');
  mkdirSync(join(opt, name, 'compile-cache'), { recursive: true });
  writeFileSync(join(opt, `${name}.mjs`), singleFile, EXECUTABLE);
  writeFileSync(
    join(opt, name, 'program.cjs'),
    `// The licences of the libraries within are at the end of ../${name}.mjs.\n${program}`,
  );
  writeFileSync(join(opt, name, 'build-records.json'), '{}');
  writeFileSync(launcher, read('launch.cjs'), EXECUTABLE);
  symlinkSync(`/opt/seaworthy/${name}/launch.cjs`, join(bin, name));
  return launcher;
}

/**
 * Runs the commands once during the build to fill the compile cache, because the image's user cannot write to it. The
 * commands also work without the cache.
 */
async function warmUpServer(launcher) {
  const flags =
    '--data-dir /tmp/warm-up --node-id n1 --listen-clients 127.0.0.1:0 --listen-peers 127.0.0.1:0';
  for (const command of [[], ['run']]) {
    const server = fork(launcher, [...command, ...flags.split(' '), '--log-level', 'error'], {
      timeout: WARM_UP_TIMEOUT_MS,
    });
    server.on('message', () => setTimeout(() => server.kill(), SAVE_CACHE_MS));
    await once(server, 'exit');
  }
}

function warmUpClient(launcher) {
  for (const command of [[], ['get'], ['put'], ['status']])
    spawnSync(process.execPath, [launcher, ...command, '--help'], { stdio: 'ignore' });
}

/**
 * The health check uses Perl if possible, because Perl needs a fraction of the memory and time of Node.js. Debian and
 * Ubuntu always include it.
 */
function addHealthCheck() {
  let [interpreter, script] = [process.execPath, 'health.cjs'];
  try {
    interpreter = execFileSync('perl', ['-Mstrict', '-MSocket', '-e', 'print $^X'], { stdio: 'pipe' });
    script = 'health.pl';
  } catch {
    // The base image has no Perl, or one without sockets.
  }
  writeFileSync(join(bin, 'seaworthy-health'), read(script).replace(/^#!.*/, `#!${interpreter}`), EXECUTABLE);
}

// The server runs as a user who owns none of these files.
process.umask(0o022);
mkdirSync(bin, { recursive: true });
await warmUpServer(addCommand('seaworthy-server'));
if (existsSync(new URL('../seaworthy.mjs', import.meta.url))) warmUpClient(addCommand('seaworthy'));
addHealthCheck();
