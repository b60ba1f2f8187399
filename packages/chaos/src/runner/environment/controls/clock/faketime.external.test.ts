import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { LOCAL_SHELL, runIn } from '../../shell.ts';
import { HAS_FAKETIME } from '../../testing/has-facilities.test.support.ts';
import { copyLibrary, LIBFAKETIME_PATTERNS, WAITS } from './faketime.ts';

const CAN_MOUNT = spawnSync('unshare', ['--mount', 'true']).status === 0;

it.runIf(HAS_FAKETIME && CAN_MOUNT)(
  'copies the library past a filesystem that forbids programs',
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'seaworthy-faketime-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const script = `cd "$1"; mkdir forbids allows; mount -t tmpfs -o noexec tmpfs forbids; mount -t tmpfs tmpfs allows
sh -c "$2" sh "$1/forbids" "$(ls ${LIBFAKETIME_PATTERNS} 2>/dev/null | head -1)" "$1/allows/copy"`;
    const copy = await runIn(LOCAL_SHELL, [
      'unshare',
      '--mount',
      'sh',
      '-c',
      script,
      'sh',
      folder,
      copyLibrary('usual', WAITS),
    ]);
    expect(copy).toBe(join(folder, 'allows/copy/libfaketime-usual.so.1'));
  },
);

it.runIf(HAS_FAKETIME)('shows the offset to a signal handler that interrupts a wait', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-faketime-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  // Without PERL_SIGNALS, Perl would call the handler only after the wait.
  const program =
    '$SIG{ALRM} = sub { $seen = time }; alarm 1; select undef, undef, undef, 60; print time - $seen';
  const script = `copy=$(sh -c "$2" sh "$1" "$(ls ${LIBFAKETIME_PATTERNS} 2>/dev/null | head -1)" "$1/other")
PERL_SIGNALS=unsafe LD_PRELOAD=$copy FAKETIME=+1000 perl -e "$3"`;
  const lag = await runIn(LOCAL_SHELL, [
    'sh',
    '-c',
    script,
    'sh',
    folder,
    copyLibrary('usual', WAITS),
    program,
  ]);
  expect(Number.parseInt(lag, 10)).toBeLessThan(500);
});
