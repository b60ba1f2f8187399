import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { LOCAL_SHELL, runIn } from '../../shell.ts';
import { HAS_FAKETIME } from '../../testing/has-facilities.test.support.ts';
import { copyLibrary, LIBFAKETIME_PATTERNS, WAITS } from './faketime.ts';

const CAN_MOUNT = spawnSync('unshare', ['--mount', 'true']).status === 0;

const LIBRARY = `"$(ls ${LIBFAKETIME_PATTERNS} 2>/dev/null | head -1)"`;

/** Runs `script` after `prefix`, with a new folder as `$1` and the script that copies the library as `$2`. */
async function runInFolder(script: string, prefix: readonly string[] = []) {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-faketime-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const argv = [...prefix, 'sh', '-c', script, 'sh', folder, copyLibrary('usual', WAITS)];
  return { folder, output: await runIn(LOCAL_SHELL, argv) };
}

it.runIf(HAS_FAKETIME && CAN_MOUNT)(
  'copyLibrary falls back to another folder if the first folder is mounted with noexec',
  async () => {
    const script = `cd "$1"; mkdir forbids allows; mount -t tmpfs -o noexec tmpfs forbids; mount -t tmpfs tmpfs allows
sh -c "$2" sh "$1/forbids" ${LIBRARY} "$1/allows/copy"`;
    const { folder, output } = await runInFolder(script, ['unshare', '--mount']);
    expect(output).toBe(join(folder, 'allows/copy/libfaketime-usual.so.1'));
  },
);

it.runIf(HAS_FAKETIME)(
  'with the patched library, a signal handler that interrupts a wait sees the faked time',
  async () => {
    // Without PERL_SIGNALS, Perl would call the handler only after the wait.
    const program =
      '$SIG{ALRM} = sub { $seen = time }; alarm 1; select undef, undef, undef, 60; print time - $seen, " ", $seen';
    const { output } = await runInFolder(`copy=$(sh -c "$2" sh "$1" ${LIBRARY} "$1/other")
PERL_SIGNALS=unsafe LD_PRELOAD=$copy FAKETIME=+1000 perl -e '${program}'`);
    const [lag, seen = 0] = output.split(' ').map(Number);
    expect(lag).toBeLessThan(500);
    // Check that the offset was applied, since there would also be no lag if the library had not loaded at all.
    expect(seen - Date.now() / 1000).toBeGreaterThan(500);
  },
);
