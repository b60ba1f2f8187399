import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, cp, symlink } from 'node:fs/promises';
import { join } from 'node:path';

import { build } from 'esbuild';

import { docker, succeeds } from './docker.mjs';
import { BUNDLE } from './images.mjs';
import { ROOT } from './prerequisites.mjs';
import { inTemporaryDirectory } from './temporary-directory.mjs';

/**
 * The pods can be reached only from the node. The runner is therefore bundled and run on the node, together with the
 * chart and the commands of this checkout. Resolves to whether every scenario passed.
 */
export async function runScenarios(node, settings, signal) {
  const directory = `/var/lib/run-${process.pid}`;
  await inTemporaryDirectory(async (staging) => {
    await stage(staging);
    await docker('cp', `${staging}/.`, `${node.name}:${directory}`);
  });
  try {
    const environment = ['-e', 'NODE_EXTRA_CA_CERTS=/var/lib/kubernetes/certs/apiserver.crt'];
    const command = ['node', '--enable-source-maps', 'runner.mjs', JSON.stringify(settings)];
    const runner = spawn('docker', ['exec', '-i', '-w', directory, ...environment, node.name, ...command], {
      stdio: ['pipe', 'inherit', 'inherit'],
      // Detached, so that Ctrl-C does not end `docker exec` before the runner has removed its namespace.
      detached: true,
    });
    // `docker exec` does not forward signals, so the runner is stopped by closing its input.
    runner.stdin.on('error', () => undefined);
    signal.addEventListener('abort', () => runner.stdin.end());
    const [code] = await once(runner, 'exit');
    signal.throwIfAborted();
    return code === 0;
  } finally {
    await succeeds(node.exec('rm', '-rf', directory));
  }
}

/** Fills a directory with the runner, and with all the files that its scenarios read and run. */
export async function stage(directory) {
  await build({
    entryPoints: [join(ROOT, 'tools/scenarios/kubernetes/runner/main.mjs')],
    outfile: join(directory, 'runner.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    sourcemap: true,
    conditions: ['@seaworthy/source'],
    // The runner needs only `until`. Other parts of that package would look for files of the repository when they are
    // loaded.
    alias: { '@seaworthy/test-support': join(ROOT, 'tools/test-support/src/until.ts') },
    // `ws` is CommonJS, and uses the two packages below only if they are installed.
    banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url);" },
    external: ['bufferutil', 'utf-8-validate'],
    logLevel: 'error',
  });
  await cp(join(ROOT, 'docker'), join(directory, 'docker'), { recursive: true });
  await cp(
    join(ROOT, 'tools/scenarios/kubernetes/scenarios/released-manifest.yaml'),
    join(directory, 'released-manifest.yaml'),
  );
  await cp(join(ROOT, 'docs/operating/kubernetes.md'), join(directory, 'kubernetes.md'));
  for (const name of ['seaworthy-server', 'seaworthy']) {
    const file = join(directory, 'bin', `${name}.mjs`);
    await cp(join(ROOT, BUNDLE, `${name}.mjs`), file);
    await chmod(file, 0o755);
    await symlink(`${name}.mjs`, join(directory, 'bin', name));
  }
}
