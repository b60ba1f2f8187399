import { expect, it } from 'vitest';

import { windowsLaunch, type Launch } from './windows.ts';

const FILES = ['C:\\my node\\npm', 'C:\\my node\\npm.cmd', 'C:\\bin\\git.exe', 'C:\\my node\\git.cmd'];
const env = { Path: 'C:\\bin;"C:\\my node"' };

function launch(command: string, ...args: string[]): Launch {
  return windowsLaunch({ command, args, env }, (path) => FILES.includes(path));
}

it.each(['npm', 'npm.cmd', 'C:/my node/npm'])(
  'windowsLaunch runs the batch file %s through cmd.exe, and passes its arguments literally',
  (name) => {
    expect(launch(name, 'test', '', '"a&b"', '%OS%', 'C:\\a\\')).toMatchObject({
      command: expect.stringMatching(/System32\\cmd\.exe$/) as string,
      args: ['/d', '/v:off', '/s', '/c', '"%LOCKED_COMMAND_LINE%"'],
      env: { LOCKED_COMMAND_LINE: String.raw`"C:\my node\npm.cmd" test "" """a&b""" "%OS%" "C:\a\\"` },
    });
  },
);

it.each(['git', 'missing'])('windowsLaunch starts the command %s without a shell', (command) => {
  expect(launch(command, 'a\nb')).toEqual({ command, args: ['a\nb'], env });
});

it('windowsLaunch refuses a line break in an argument of a batch file', () => {
  expect(() => launch('npm', 'a\nb')).toThrow('cannot contain a line break');
});
