import { expect, it } from 'vitest';

import { readUpOptions } from './up-options.ts';

it('up passes the flags of a server on to its nodes, but not its own', () => {
  const argv = ['--nodes=5', '--history-ms', '60000', '--data-dir', 'here', '--insecure'];
  expect(readUpOptions(argv)).toMatchObject({
    options: { nodes: 5, dataDirectory: 'here', nodeFlags: ['--insecure', '--history-ms=60000'] },
  });
});

it('up refuses wrong values, and flags that it cannot give to every node', () => {
  expect(
    readUpOptions(['--listen-lines', '127.0.0.1:7600', '--heartbeat-ms=soon', '--hearbeat-ms=1']),
  ).toEqual({
    ok: false,
    mistakes: [
      '--hearbeat-ms: unknown flag; did you mean --heartbeat-ms?',
      expect.stringMatching(/^--listen-lines: cannot be passed on to the nodes: each node needs its own/),
      expect.stringMatching(/^heartbeat-ms: expected .*"soon"/),
    ],
  });
});
