// Looks for failures that the fixed seeds of the tests cannot find. The scheduled workflow runs each part every night.
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { TestProcess } from '@seaworthy/test-support';

const USAGE = `usage: npx nx run tools:seed-search PART [--seed N] [--count N] [--only NAME] [--minutes N]

  seeds          simulates --count seeds (default 5000)
  properties     runs the property tests with --count seeds (default 10)
  chaos-bugs     plants every known bug of the store; the simulator must catch each
  checker-bugs   plants every known bug of the checker; its tests must catch each

  --seed         the first seed (default: random)
  --only         a part of a test file's path, or the id of a planted bug; may be repeated
  --minutes      the time after which the search is stopped, and fails (default 300)`;

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const STORE = 'store/seed-search';
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];
/** Above the seeds that tests and documents name, and within the signed 32 bits that fast-check uses. */
const RANDOM_SEEDS = [1_000_000, 2_000_000_000];

/** The commands that each part runs. A command's `name` is the name of the log file that is written if it fails. */
const PARTS = {
  seeds: ({ seed, count = 5000 }) => {
    const flags = ['--env', 'sim', '--seeds', `${seed}..${seed + count - 1}`, '--store', STORE];
    return [
      { name: `seeds-${seed}`, words: ['node', 'packages/chaos/bin/seaworthy-chaos.js', 'run', ...flags] },
    ];
  },
  properties: ({ seed, count = 10, only }) => {
    const words = ['npm', 'run', 'test:all', '--', ...propertyTests(only)];
    const seeds = Array.from({ length: count }, (_, round) => seed + round);
    return seeds.map((each) => ({ name: `properties-${each}`, words, env: { FAST_CHECK_SEED: `${each}` } }));
  },
  'chaos-bugs': ({ only }) => [{ name: 'chaos-bugs', words: plantBugs('chaos', only) }],
  'checker-bugs': ({ only }) => [{ name: 'checker-bugs', words: plantBugs('porcupine', only) }],
};

try {
  const { part, minutes, ...options } = readArguments();
  const end = performance.now() + minutes * 60_000;
  for (const command of PARTS[part](options)) await run(command, end);
} catch (cause) {
  console.error(`seed-search: ${cause.message}`);
  process.exitCode = 1;
}

function readArguments() {
  const text = { type: 'string' };
  const { values, positionals } = parseArgs({
    options: { seed: text, count: text, minutes: text, only: { ...text, multiple: true, default: [] } },
    allowPositionals: true,
  });
  const [part] = positionals;
  if (positionals.length !== 1 || !Object.hasOwn(PARTS, part)) throw new Error(`expected one part\n${USAGE}`);
  const number = (name) => {
    if (values[name] === undefined) return undefined;
    if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
    throw new Error(`--${name}: expected a whole number above 0, got ${values[name]}`);
  };
  const seed = number('seed') ?? randomInt(...RANDOM_SEEDS);
  return { part, seed, count: number('count'), minutes: number('minutes') ?? 300, only: values.only };
}

function propertyTests(only) {
  const search = ['grep', '--files-with-matches', "from 'fast-check'", '--', 'packages/*.test.ts'];
  const files = execFileSync('git', search, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n');
  const chosen = files.filter((file) => only.length === 0 || only.some((part) => file.includes(part)));
  if (chosen.length === 0) throw new Error(`no property test matches ${only.join(', ')}`);
  return chosen;
}

function plantBugs(name, ids) {
  return ['npm', 'run', 'bugs', '--workspace', `packages/${name}`, '--', ...ids];
}

/**
 * Prints the command line for replaying a command, and runs the command. If it fails, its log is kept. If it is still
 * running at the deadline, the whole search ends.
 */
async function run({ name, words, env = {} }, end) {
  const line = [...Object.entries(env).map((pair) => pair.join('=')), ...words].join(' ');
  console.log(`\n> ${line}`);
  // npm sets INIT_CWD to the directory in which it was called, and the chaos command resolves paths relative to that
  // directory.
  const options = { cwd: ROOT, env: { ...process.env, INIT_CWD: ROOT, ...env }, detached: true };
  const command = new TestProcess(words[0], words.slice(1), options);
  command.child.stdout.pipe(process.stdout);
  command.child.stderr.pipe(process.stderr);
  // The command has its own process group, so that the workers that npm starts can be stopped together with it.
  const signalAll = (signal) => process.kill(-command.child.pid, signal);
  const interrupt = (signal) => {
    signalAll(signal);
    process.exit(1);
  };
  for (const signal of SIGNALS) process.on(signal, interrupt);
  let code;
  try {
    code = await command.exited({ timeoutMs: Math.max(1, Math.round(end - performance.now())) });
  } catch (error) {
    signalAll('SIGKILL');
    throw error;
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt);
    if (code !== 0) {
      const log = join(STORE, `${name}.log`);
      mkdirSync(join(ROOT, STORE), { recursive: true });
      writeFileSync(join(ROOT, log), `> ${line}\n${command.output}`);
      console.error(`\nFAILED: ${name}. The first line of ${log} replays it.`);
      process.exitCode = 1;
    }
  }
}
