import { expect, it, onTestFinished, vi } from 'vitest';

import { ChaosError, printable } from '../errors.ts';
import { printableOutput } from './printable-output.ts';
import { warn } from './unknown-names.ts';

it.each([
  ['\x1b]0;title\x07', '\\u001b]0;title\\u0007'],
  ['a\rVALID\b\x9b2J\u202e', 'a\\u000dVALID\\u0008\\u009b2J\\u202e'],
  ['a\n  ::error file=x::b', 'a\n  \\u003a:error file=x::b'],
  ['a ##[group]b ##vso[task.complete]', 'a \\u0023#[group]b \\u0023#vso[task.complete]'],
])('printable escapes the unsafe characters in %j exactly once', (text, shown) => {
  expect([printable(text), printable(shown)]).toEqual([shown, shown]);
  expect(JSON.parse(printable(JSON.stringify(text)))).toBe(text);
});

it('printable leaves ordinary text unchanged', () => {
  const text = '::1 is up\r\n\tat std::io::read ## é 👩‍💻\n';
  expect(printable(text)).toBe(text);
});

it('printableOutput still allows the progress line to be redrawn', () => {
  const write = vi.fn<(text: string) => void>();
  printableOutput({ isTerminal: true, columns: 80, write }).write('\r\x1b[Ka\r\x1b[K');
  expect(write).toHaveBeenCalledWith('\r\x1b[Ka\\u000d\\u001b[K');
});

it('errors and warnings also escape control characters', () => {
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warnings.mockRestore());
  warn('\x07');
  expect([warnings.mock.calls[0]?.[0], new ChaosError('bad_client', '\x07').message]).toEqual([
    '\\u0007',
    '\\u0007',
  ]);
});
