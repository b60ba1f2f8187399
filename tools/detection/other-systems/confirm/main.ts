// Confirms the bugs of the set `unseen`, or the bugs that are named as arguments. Each bug's script must show harm on
// the faulty release, and no harm on the fixed release. Exits with 1 otherwise.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { APPLICATIONS } from '../applications/subjects.ts';
import { BUGS, environmentWith } from '../releases/subjects.ts';

const DEADLINE_MS = 15 * 60_000;

const bugs = [
  ...BUGS.map(({ name, set, registry, faulty, mended }) => ({
    name,
    set,
    envOf: (isMended: boolean) => environmentWith(registry, isMended ? mended : faulty),
  })),
  ...APPLICATIONS.map(({ name, set, correct, bug }) => ({
    name,
    set,
    envOf: (isMended: boolean) => ({ PACKAGES: isMended ? correct : bug.packages }),
  })),
].filter(({ set }) => set === 'unseen');

const known = bugs.map(({ name }) => name);
const names = process.argv.length > 2 ? process.argv.slice(2) : known;
const unknown = names.find((name) => !known.includes(name));
if (unknown !== undefined) throw new Error(`Expected some of ${known.join(', ')}, found ${unknown}.`);

for (const { name, envOf } of bugs.filter((bug) => names.includes(bug.name))) {
  const script = fileURLToPath(new URL(`${name}.mjs`, import.meta.url));
  for (const isMended of [false, true]) {
    const { status, stdout } = spawnSync(process.execPath, [script], {
      env: { ...process.env, ...envOf(isMended) },
      stdio: ['ignore', 'pipe', 'inherit'],
      encoding: 'utf8',
      timeout: DEADLINE_MS,
    });
    const finding = status === 0 ? stdout.trim() : 'the script failed';
    const isExpected = finding.startsWith(isMended ? 'no harm' : 'harm');
    process.stdout.write(
      `${isExpected ? 'ok' : 'FAILED'} ${name}, ${isMended ? 'mended' : 'faulty'}: ${finding}\n`,
    );
    if (!isExpected) process.exitCode = 1;
  }
}
