// Runs the first tier and the heavy tests of the packages that a change affects. Its arguments go to `nx show projects`.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('../..', import.meta.url)));

const nx = ['node_modules/nx/dist/bin/nx.js', 'show', 'projects', '--affected', '--json'];
const affected = JSON.parse(execFileSync(process.execPath, [...nx, ...process.argv.slice(2)]));
// `tools` holds the tests of the manual, and of everything else that belongs to no package.
const folders = new Set(
  affected.map((name) => (existsSync(`packages/${name}`) ? `packages/${name}/` : 'tools/')),
);
if (folders.size === 0) console.log('Nothing has changed. To test the last commit, add -- --base HEAD~1.');
else {
  const projects = ['check', 'quick', 'heavy'].flatMap((name) => ['--project', name]);
  const command = ['npm run test:all --', ...projects, ...folders].join(' ');
  process.exitCode = spawnSync(command, { shell: true, stdio: 'inherit' }).status ?? 1;
}
