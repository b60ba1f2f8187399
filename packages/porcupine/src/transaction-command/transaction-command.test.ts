import { describe, expect, it } from 'vitest';

import { run } from '../cli/run.test.support.ts';

/** Builds a history of sequential transactions, each in its own process. */
function history(...transactions: string[]): string {
  const events = transactions.flatMap((steps, process) =>
    ['invoke', 'ok'].map(
      (type) => `{:process ${process} :type :${type} :f :txn :value [${steps}] :ts "${process + 1}"}`,
    ),
  );
  return events.join('\n');
}

const SKEW = history('[:r 1 nil] [:append 2 1]', '[:r 2 nil] [:append 1 1]', '[:r 1 [1]] [:r 2 [1]]');

function check(flags: string, text: string, io = {}): ReturnType<typeof run> {
  return run(['check', '-', ...flags.split(' ')], text, io);
}

describe('porcupine check with transactions', () => {
  it('explains an anomaly with its transactions and edges', async () => {
    const { code, out } = await check('--model list-append --isolation serializable', SKEW);
    expect(code).toBe(1);
    expect(out).toMatch(/^invalid: serializable is violated\n/);
    expect(out).toContain('G2-item (write skew)');
    expect(out).toContain('T0 (process 0, line 2)  [r 1 []] [append 2 1]');
    expect(out).toContain('T2 -rw-> T0');
  });

  it.each([
    ['a serial history', '[:r 1 1] [:w 1 2]', 0, /^valid: strict-serializable holds/],
    ['a lost update', '[:r 1 0] [:w 1 2]', 1, /both saw key 1 with the value 0/],
    ['a stale read', '[:r 1 0]', 1, /read 0 from key 1, which T0 overwrote with 1/],
    ['a key that is missing', '[:r 2 nil]', 1, /read nothing from key 2, but every key starts at 0/],
    ['a write of the initial value', '[:w 2 0]', 254, /no write of the initial value/],
  ])('starts registers at the value of --initial: %s', async (_name, second, code, text) => {
    const result = await check('--model rw-register --initial 0', history('[:r 1 0] [:w 1 1]', second));
    expect([result.code, result.out + result.err]).toEqual([code, expect.stringMatching(text)]);
  });

  it('lists the anomalies that the requested level allows', async () => {
    const { code, out } = await check('--model list-append --isolation snapshot-isolation', SKEW);
    expect(code).toBe(0);
    expect(out).toMatch(/allowed by snapshot-isolation:[^]*write skew/);
  });

  it('checks linearizability for a history of single operations, and strict serializability otherwise', async () => {
    const single = history('[:append 1 1]', '[:append 1 1]', '[:r 1 [1 1]]');
    expect((await check('--model list-append', single)).out).toMatch(/^valid: 3 operations/);
    const late = history('[:append 1 1]', '[:r 1 [1]] [:r 2 nil]');
    expect((await check('--model list-append', late)).out).toMatch(
      /^valid: strict-serializable holds \(proved\)/,
    );
    const anonymous = history('[:append 1 1]', '[:r 1 nil]').replace(/:process \d/g, '');
    expect((await check('--model list-append', anonymous)).out).toMatch(/^invalid: strict-serializable/);
    const twice = history('[:append 1 1]', '[:append 1 1]', '[:r 1 [1 1]] [:r 2 nil]');
    expect((await check('--model list-append', twice)).err).toContain('a mistake in the test');
  });

  it('prints big-integer commit numbers as strings in JSON, and writes the HTML page', async () => {
    const pages: string[] = [];
    const writeFile = async (_path: string, page: string): Promise<void> => void pages.push(page);
    const { out } = await check('--model list-append --commit-order ts --json --html a.html', SKEW, {
      writeFile,
    });
    expect(JSON.parse(out)).toMatchObject({ verdict: 'invalid', isolation: 'strict-serializable' });
    expect(out).toContain('"commit": "2"');
    expect(pages).toHaveLength(1);
  });

  it('shortens long lists, and prints no control characters', async () => {
    const text = history('[:r "\\u001b\\u009b" [1 2 3 4 5 6 7 8 9 10 11]]');
    const { out } = await check('--model list-append --isolation serializable', text);
    expect(out).toContain('[1, 2, ..., 5, 6, 7, 8, 9, 10, 11]');
    const json = await check('--model list-append --isolation serializable --json', text);
    expect((out + json.out).replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
  });

  it('shows only the start of a long cycle, and refers to --json for the rest', async () => {
    const ring = history(...Array.from({ length: 60 }, (_, at) => `[:r ${at} nil] [:w ${(at + 1) % 60} 1]`));
    const forbidden = (await check('--model rw-register --isolation serializable', ring)).out;
    expect(forbidden.match(/ -rw-> /g)).toHaveLength(20);
    expect(forbidden).toContain('and 40 more edges; --json lists them all');
    expect(forbidden).toContain('and 40 more transactions');
    const allowed = (await check('--model rw-register --isolation read-committed', ring)).out;
    expect(allowed).toMatch(/write skew\): (T\d+, ){20}and 40 more;/);
  });

  it('omits the middle of a long path when it explains an edge', async () => {
    const chain = Array.from({ length: 20 }, (_, at) => `[:r ${at} 1] [:w ${at + 1} 1]`);
    const text = history('[:w :z 0]', '[:r :z 0] [:w :z 1] [:w 0 1]', ...chain, '[:r 20 1] [:r :z 0]');
    const { out } = await check('--model rw-register --isolation causal', text);
    expect(out).toContain('; 15 more dependencies lead from T8 to T38; ');
  });

  it('uses a single sentence if many transactions in a cycle have an unknown outcome', async () => {
    const keys = [0, 1, 2, 3, 4, 5, 6];
    const ring = history(...keys.map((key) => `[:append ${key} 1] [:append ${(key + 1) % 7} 2]`));
    const text = `${ring.replaceAll(':ok', ':info')} {:type :ok :value [${keys.map((key) => `[:r ${key} [2 1]]`).join(' ')}]}`;
    const { out } = await check('--model list-append --isolation serializable', text);
    expect(out).toContain('contradictory orders. The outcomes of 7 transactions were unknown');
  });

  it('suggests that the lines are out of order if the timestamps contradict a stale read', async () => {
    const timed = (...times: number[]): string =>
      history('[:w 1 1]', '[:r 1 nil]').replaceAll(':ts', () => `:time ${times.shift()} :ts`);
    const joined = await check('--model rw-register', timed(10, 20, 1, 2));
    expect(joined.out).toMatch(/at fault:\n.*Line 4 has an earlier timestamp than line 2/);
    // A process may read the clock some time before it writes its invocation.
    expect((await check('--model rw-register', timed(10, 20, 15, 30))).out).not.toContain('at fault');
  });

  it('says that --time-limit has no effect, and lets Ctrl-C end the check', async () => {
    let isReleased = false;
    const releaseInterrupt = (): void => void (isReleased = true);
    const { code, out } = await check('--model list-append --time-limit 0.000001', SKEW, {
      releaseInterrupt,
    });
    expect([code, isReleased]).toEqual([1, true]);
    expect(out).toContain('--time-limit has no effect');
    expect((await check('--model list-append', SKEW, { signal: AbortSignal.abort() })).code).toBe(2);
  });

  it('checks bank and long-fork', async () => {
    const overdrawn = '{:type :ok :f :read :value {0 11, 1 -1}}';
    expect((await check('--model bank', overdrawn)).out).toMatch(/^invalid[^]*--negative-balances/);
    expect((await check('--model bank --negative-balances', overdrawn)).code).toBe(0);
    expect((await check('--model bank --negative-balances --total 9', overdrawn)).code).toBe(1);
    const fork = history('[:r 1 1] [:r 2 nil]', '[:r 1 nil] [:r 2 1]');
    expect((await check('--model long-fork', fork)).out).toMatch(/^invalid[^]*long-fork/);
  });

  it.each([
    ['--model kv --isolation serializable', '--isolation is for the models'],
    ['--model list-append --isolation serial', '--isolation: expected an isolation level'],
    ['--model list-append --total 3', '--total is for the model bank'],
    ['--model bank --total many', '--total to be an integer'],
    ['--model bank --html a.html', '--html'],
    ['--model long-fork --initial 0', '--initial does not apply'],
    ['--model list-append --order time', '--order time does not apply'],
    ['--model list-append --nil unknown', '--nil unknown does not apply'],
    ['--model list-append --json --orders', '--orders does not apply'],
    ['--model rw-register', 'belongs to the model list-append'],
    ['--model register', '--isolation'],
  ])('refuses %s', async (flags, message) => {
    const { code, out, err } = await check(flags, SKEW);
    expect([code, out]).toEqual([254, '']);
    expect(err).toContain(message);
  });
});
