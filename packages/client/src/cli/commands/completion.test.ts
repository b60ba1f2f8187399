import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { runProgram } from '../run-program.test.support.ts';

const completionFor = async (shell: string) => await runProgram({ args: ['completion', shell] });

/** The completions that bash offers for the last word of a line. */
function complete(script: string, line: string): string[] {
  const words = line.split(' ');
  const ask = `COMP_WORDS=(${words.map((word) => `'${word}'`).join(' ')}); COMP_CWORD=${words.length - 1}
    _seaworthy; echo "\${COMPREPLY[*]}"`;
  return execFileSync('bash', ['-c', `${script}\n${ask}`], { encoding: 'utf8' })
    .trim()
    .split(' ');
}

it('bash completes commands and their options', async () => {
  const { stdout, code } = await completionFor('bash');
  expect(code).toBe(0);
  expect(complete(stdout, 'seaworthy st')).toEqual(['status']);
  expect(complete(stdout, 'seaworthy member re')).toEqual(['remove', 'replace']);
  expect(complete(stdout, 'seaworthy --json get --se')).toEqual(['--serializable']);
  expect(complete(stdout, 'seaworthy lease re')).toEqual(['renew', 'revoke']);
  expect(complete(stdout, 'seaworthy lock --t')).toEqual(['--ttl', '--timeout', '--tls-dir']);
  expect(complete(stdout, 'seaworthy delete --a')).toEqual(['--all']);
});

it('the other supported shells get a script, and an unknown shell is refused', async () => {
  expect((await completionFor('zsh')).stdout).toMatch(/bashcompinit[^]*complete -F _seaworthy seaworthy/);
  expect((await completionFor('fish')).stdout).toContain(`"__seaworthy_at 'lease'" -a renew`);
  expect(await completionFor('cmd')).toMatchObject({ code: 2 });
});
