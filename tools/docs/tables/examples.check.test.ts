import { Command } from 'commander';
import { expect, it, onTestFinished, vi } from 'vitest';

import { runCli } from '../../../packages/chaos/src/cli/program.ts';
import { commandsOf } from '../../../packages/client/src/cli/commands-in-help.test.support.ts';
import { runProgram } from '../../../packages/client/src/cli/run-program.test.support.ts';

type Run = (args: string[]) => Promise<{ code: number; stdout: string }>;

/** Passes the example of each command to the parser, with all actions disabled. */
async function checkExamples(program: string, run: Run, commands: readonly string[]): Promise<void> {
  const action = Reflect.get(Command.prototype, 'action');
  const actions = vi.spyOn(Command.prototype, 'action').mockImplementation(function (this: Command) {
    return action.call(this, () => undefined);
  });
  onTestFinished(() => actions.mockRestore());
  expect(commands.length).toBeGreaterThan(5);
  for (const command of commands) {
    const { stdout } = await run([...command.split(' '), '--help']);
    const [, example = ''] =
      new RegExp(`^Examples?:\\n  ${program} (${command} [^<>\\n]*)`, 'm').exec(stdout) ?? [];
    expect(example, command).not.toBe('');
    expect(actions).toHaveBeenCalled();
    expect(await run(example.trim().split(' ')), example).toMatchObject({ code: 0, stdout: '' });
  }
}

it('each command of seaworthy has an example that its parser accepts', async () => {
  const commands = (await commandsOf()).map(([name]) => name).filter((name) => name !== '');
  await checkExamples('seaworthy', (args) => runProgram({ args }), commands);
});

it('each command of seaworthy-chaos has an example that its parser accepts', async () => {
  const run: Run = async (args) => {
    let stdout = '';
    const write = (text: string): void => void (stdout += text);
    const code = await runCli(args, { output: { isTerminal: false, columns: 80, write }, printError: write });
    return { code, stdout };
  };
  await checkExamples(
    'seaworthy-chaos',
    run,
    (await run(['--help'])).stdout.match(/(?<=^ {2})(?!help)[a-z]+(?= )/gm) ?? [],
  );
});
