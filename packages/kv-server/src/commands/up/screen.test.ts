import { stripVTControlCharacters } from 'node:util';

import { describe, expect, it } from 'vitest';

import { row, running } from '../../testing/table-rows.ts';
import { ClusterLogs } from './cluster-logs.ts';
import { readKeys, type Action } from './keys.ts';
import { Screen } from './screen.ts';
import { Terminal, type Input, type Output } from './terminal.ts';

/** A fake terminal that remembers what was last drawn on it. */
class FakeTerminal implements Input, Output {
  readonly isTTY = true;
  columns = 80;
  rows = 12;
  isRaw = false;
  drawn = '';
  press: (text: string) => void = () => undefined;
  #resized: () => void = () => undefined;

  write(text: string): void {
    this.drawn = text;
  }

  on(event: 'data' | 'resize', listener: (text: string) => void): void {
    if (event === 'data') this.press = listener;
    else this.#resized = () => listener('');
  }

  resize(columns: number, rows: number): void {
    Object.assign(this, { columns, rows });
    this.#resized();
  }

  setRawMode(isRaw: boolean): void {
    this.isRaw = isRaw;
  }

  setEncoding(): void {}
  resume(): void {}
  pause(): void {}

  get lines(): string[] {
    return stripVTControlCharacters(this.drawn)
      .split('\r\n')
      .map((line) => line.trimEnd());
  }
}

function open(perform: (action: Action, node: string) => Promise<string> = async () => ''): {
  readonly terminal: FakeTerminal;
  readonly screen: Screen;
} {
  const terminal = new FakeTerminal();
  const screen = new Screen({
    terminal: new Terminal(terminal, terminal),
    logs: new ClusterLogs(),
    hasKeys: true,
    perform,
    describe: (node) => `${node} is there`,
  });
  screen.open();
  screen.show([running('n1', 9), running('n2', 9), row('n3', { kind: 'starting' })]);
  return { terminal, screen };
}

describe('Screen', () => {
  it('fills the whole window, also after a resize', () => {
    const { terminal } = open();
    expect(terminal.lines).toHaveLength(12);
    expect(terminal.lines[1]).toContain('> n1    leader');
    expect(terminal.lines.at(-1)).toMatch(/choose$/);
    terminal.resize(20, 5);
    expect(terminal.lines).toHaveLength(5);
    expect(terminal.lines[1]).toBe('> n1    leader');
  });

  it("applies a key's action to the selected node, and shows the result", async () => {
    const done: string[] = [];
    const { terminal } = open(async (action, node) => {
      done.push(`${action} ${node}`);
      if (action === 'remove') throw new Error('too few would be left');
      return 'it is done';
    });
    terminal.press('2');
    expect(terminal.lines).toContain('n2 is there');
    terminal.press('k');
    expect(terminal.lines).toContain('kill n2 …');
    await Promise.resolve();
    expect(terminal.lines).toContain('it is done');
    terminal.press('\u001b[Bx');
    await new Promise((resolve) => setImmediate(resolve));
    expect(terminal.lines).toContain('too few would be left');
    expect(done).toEqual(['kill n2', 'remove n3']);
  });

  it('shows its help until the next key is pressed', () => {
    const { terminal } = open();
    const usual = terminal.drawn;
    terminal.press('?');
    expect(terminal.lines).toContain('x    remove it from the cluster');
    terminal.press('?');
    expect(terminal.drawn).toBe(usual);
  });

  it('shows the log of one node, or the events of all nodes', () => {
    const { terminal } = open();
    terminal.press('o3');
    expect(terminal.lines.join()).toContain('-- log of n3 --');
    terminal.press('o');
    expect(terminal.lines.join()).toContain('-- events --');
  });

  it('restores the terminal exactly once', () => {
    const { terminal, screen } = open();
    expect(terminal.isRaw).toBe(true);
    screen.close();
    expect(terminal.isRaw).toBe(false);
    terminal.drawn = '';
    screen.close();
    screen.say('more');
    terminal.resize(10, 10);
    expect(terminal.drawn).toBe('');
  });
});

describe('readKeys', () => {
  it('ignores keys that have no action', () => {
    expect(readKeys('zÄ\u001b[15~\u001b')).toEqual([]);
    expect(readKeys('\u001bOA\u001b[B')).toEqual([
      { type: 'move', by: -1 },
      { type: 'move', by: 1 },
    ]);
  });

  it('ignores pasted text, but never misses Ctrl-C', () => {
    expect(readKeys('seaworthy put key value')).toEqual([]);
    expect(readKeys('seaworthy put key value\u0003')).toEqual([{ type: 'action', action: 'quit' }]);
  });
});
