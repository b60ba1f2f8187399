import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { event, run } from './run.test.support.ts';

describe('porcupine check', () => {
  it('suggests --nil or --initial if that flag could change the verdict', async () => {
    const jepsen = (...events: readonly string[]) => events.map((each) => `{:process 0, ${each}}`).join('\n');
    const read = (value: string) => [':type :invoke, :f :read', `:type :ok, :f :read, :value ${value}`];
    const nil = jepsen(':type :invoke, :f :write, :value 3', ':type :ok, :f :write', ...read('nil'));
    const first = await run(['check', 'h', '--model', 'register'], nil);
    expect(first.code).toBe(1);
    expect(first.out).toContain(
      '\nA read of nil is taken to mean that the key was missing. To ignore such reads, as Knossos ',
    );
    expect((await run(['check', 'h', '--model', 'register', '--nil', 'unknown'], nil)).code).toBe(0);
    const zero = jepsen(...read('0'));
    const second = await run(['check', 'h', '--model', 'register', '--json'], zero);
    expect(JSON.parse(second.out)).toMatchObject({
      verdict: 'invalid',
      advice: ['Registers are assumed to start empty. If they start at 0, pass --initial 0.'],
    });
    for (const workers of ['1', '2']) {
      const args = ['check', 'h', '--model', 'register', '--initial', '0', '--workers', workers];
      expect(await run(args, zero)).toMatchObject({ code: 0, err: '' });
    }
    const text = await run(['check', 'h', '--model', 'register', '--initial', '"0"'], zero);
    expect(text).toMatchObject({ code: 254, err: expect.stringContaining('pass --initial 0') as string });
  });

  it('says what would help when time runs out', async () => {
    const events = [0, 1].flatMap((process) => [
      event(process, 'invoke', 'write', 1),
      event(process, process === 0 ? 'ok' : 'info', 'write', 1),
    ]);
    const { out } = await run(
      ['check', 'h', '--model', 'register', '--time-limit', '1e-9'],
      events.join('\n'),
    );
    expect(out.split('\n').slice(2)).toEqual([
      'The check may finish with more time: raise --time-limit.',
      'Operations of unknown outcome (1) slow down the search. Longer client timeouts leave fewer of them.',
      'The check is much faster, and needs no search, if every value is written once, and every refused cas returns the current value.',
      '',
    ]);
  });

  it.each(['fail', 'info'] as const)('gives no verdict if every operation ended as %s', async (type) => {
    const lost = [event(0, 'invoke', 'write', 1), event(0, type, 'write', 1)];
    const args = ['check', 'h', '--model', 'register'];
    const { code, out } = await run(args, lost.join('\n'));
    expect(code).toBe(2);
    expect(out).toMatch(/^unknown \(no-success\).*\nNo operation succeeded/);
    const json = await run([...args, '--json', '--workers', '2'], lost.join('\n'));
    expect(JSON.parse(json.out)).toMatchObject({ verdict: 'unknown', reason: 'no-success' });
    const one = [...lost, event(1, 'invoke', 'write', 2), event(1, 'ok', 'write', 2)];
    expect((await run(args, one.join('\n'))).code).toBe(0);
  });

  it('prints its version', async () => {
    const file = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
    const { version } = JSON.parse(file) as { readonly version: string };
    expect(await run(['--version'])).toEqual({ code: 0, out: `${version}\n`, err: '' });
  });
});
