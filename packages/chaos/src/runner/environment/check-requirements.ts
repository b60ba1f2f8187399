import { ChaosError } from '../../errors.ts';
import { findProgram, pathWithSbin, SBIN_FOLDERS } from './find-program.ts';
import { LOCAL_SHELL, runIn, type Shell } from './shell.ts';
import type { Requirement } from './system.ts';

const LIST_MISSING = `PATH=$PATH:${SBIN_FOLDERS.join(':')}
for program; do command -v -- "$program" >/dev/null || printf '%s\\n' "$program"; done`;

/** Throws `environment_unavailable` with the install commands if a program is missing. `where`: such as `on db1`. */
export async function checkRequirements(
  shell: Shell,
  requires: readonly Requirement[] = [],
  where = 'on this computer',
): Promise<void> {
  if (requires.length === 0) return;
  const programs = requires.map(({ program }) => program);
  // This computer may have no `sh`.
  const listed =
    shell === LOCAL_SHELL
      ? programs.filter((program) => findProgram(program, pathWithSbin()) === undefined)
      : (await runIn(shell, ['sh', '-c', LIST_MISSING, 'sh', ...programs])).split('\n');
  const missing = requires.filter(({ program }) => listed.includes(program));
  if (missing.length === 0) return;
  const names = missing.map(({ program }) => program).join(', ');
  const [verb, pronoun] = missing.length === 1 ? ['is', 'it'] : ['are', 'them'];
  const commands = [...new Set(missing.map(({ install }) => install))].join(' && ');
  const isForeign = shell === LOCAL_SHELL && process.platform !== 'linux' && commands.includes('apt-get');
  const hint = isForeign ? ' (that is for Debian or Ubuntu, as in WSL 2 or a virtual machine)' : '';
  throw new ChaosError(
    'environment_unavailable',
    `${names} ${verb} not installed ${where}; install ${pronoun} with: ${commands}${hint}`,
  );
}
