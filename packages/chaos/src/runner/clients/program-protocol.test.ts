import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { parseAnswer } from './program-answer.ts';
import { programCommand } from './program-command.ts';
import { ProgramHealth, type Silence } from './program-health.ts';

describe('the answer of a client program', () => {
  const request = { id: 7, f: 'read', key: 'k' };

  it('may repeat the fields of the operation, and may have null in optional fields', () => {
    const line = '{"id":7,"f":"read","key":"k","type":"ok","value":null,"error":null,"node":null}';
    expect(parseAnswer(line, request)).toEqual({ type: 'ok', value: null });
    expect(parseAnswer('{"type":"info","error":"lost"}', request)).toEqual({ type: 'info', error: 'lost' });
  });

  it("may give the operation's position in the commit order", () => {
    expect(parseAnswer('{"type":"ok","commit":"12"}', request)).toEqual({ type: 'ok', commit: '12' });
  });

  it.each([
    ['connected!', /printed `connected!`, which is not one line of JSON/],
    ['[1]', /expected object/],
    ['{"type":"OK"}', /type: expected "ok", "fail" or "info"/],
    ['{"type":"ok","result":[1]}', /result/],
    ['{"type":"ok","id":6}', /whose id differs/],
    ['{"type":"ok","f":"add"}', /whose f differs/],
    ['{"type":"ok","value":[9007199254740993]}', /send it as a string/],
  ])('is refused if it is %s', (line, message) => {
    expect(() => parseAnswer(line, request)).toThrow(message);
  });
});

describe('the command of a client program', () => {
  function script(name: string, text: string): string {
    const folder = mkdtempSync(join(tmpdir(), 'seaworthy client '));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  }

  it('runs a non-executable script with the interpreter for its shebang line or extension', () => {
    const [plain, windows] = [script('a.mjs', ''), script('a', '#!/usr/bin/env sh\r\n')];
    expect(programCommand([plain, 'x y'])).toEqual([process.execPath, plain, 'x y']);
    expect(programCommand(windows)).toEqual([expect.stringMatching(/\/sh$/), windows]);
  });

  it('is refused with an error that names what is missing', () => {
    expect(() => programCommand('./none.py')).toThrow(/none.py is neither a file nor a program/);
    expect(() => programCommand(script('a', 'text'))).toThrow(/chmod \+x/);
    expect(() => programCommand(script('a', '#!/usr/bin/env no-such'))).toThrow(/needs no-such/);
    expect(() => programCommand([])).toThrow(expect.objectContaining({ code: 'bad_arguments' }));
  });
});

describe('the health of a client program', () => {
  const crash: Silence = { f: 'add', isCrash: true, what: 'exited with code 1', stderr: 'refused' };

  it('stays good if the program crashes while the cluster starts, or after it has answered once', () => {
    const health = new ProgramHealth('c');
    for (const ms of [0, 10_000, 29_000]) health.noteSilence(crash, ms);
    health.noteAnswer('add');
    health.noteSilence(crash, 90_000);
    health.noteEnd();
    expect(() => health.throwIfBroken()).not.toThrow();
  });

  it('is bad if the program has given no answer after half a minute, or by the end of the run', () => {
    const [long, short] = [new ProgramHealth('c'), new ProgramHealth('c')];
    for (const ms of [0, 30_000]) long.noteSilence(crash, ms);
    expect(() => long.throwIfBroken()).toThrow(
      /never answered an operation: it exited with code 1\n.*\nrefused/,
    );
    short.noteSilence({ ...crash, isCrash: false }, 0);
    short.noteEnd();
    expect(() => short.throwIfBroken()).toThrow(/flush/);
  });

  it('is bad if the program always crashes on one function, and the error names that function', () => {
    const health = new ProgramHealth('c');
    health.noteAnswer('read');
    for (const ms of [0, 1, 2]) health.noteSilence(crash, ms);
    health.noteEnd();
    expect(() => health.throwIfBroken()).toThrow(/never answered the function add/);
  });
});
