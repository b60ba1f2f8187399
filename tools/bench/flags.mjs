import { parseArgs } from 'node:util';

import { positive } from '@seaworthy/test-support';

const QUICK = {
  rounds: 3,
  seconds: 1,
  heatSeconds: 6,
  warmupSeconds: 0.5,
  keys: 100_000,
  kills: 2,
  snapshotSeconds: 10,
  idleSeconds: 2,
  coldSeconds: 1,
  steadySeconds: 600,
  ageSeconds: 120,
  checkPerfLoad: 's',
};
/** Settings for a run that is too short to measure anything, and only shows that the benchmark works. */
export const SHORT = {
  rounds: 1,
  seconds: 0.2,
  heatSeconds: 0.2,
  warmupSeconds: 0.1,
  keys: 2000,
  kills: 1,
  snapshotSeconds: 1,
  idleSeconds: 0.5,
  coldSeconds: 0.2,
  steadySeconds: 0.2,
  ageSeconds: 3,
  checkPerfLoad: 's',
};
const FULL = {
  rounds: 5,
  seconds: 1.5,
  heatSeconds: 12,
  warmupSeconds: 2,
  keys: 1_000_000,
  kills: 5,
  snapshotSeconds: 90,
  idleSeconds: 10,
  coldSeconds: 3,
  steadySeconds: 600,
  ageSeconds: 600,
  checkPerfLoad: 'l',
};

/** The options of the benchmark from the command line. Throws a `RangeError` or `TypeError` that says what is wrong. */
export function readFlags(args = process.argv.slice(2)) {
  const { values } = parseArgs({
    args: withBlanks(args),
    options: {
      quick: { type: 'boolean', default: false },
      short: { type: 'boolean', default: false },
      only: { type: 'string', multiple: true },
      rounds: { type: 'string' },
      seconds: { type: 'string' },
      heat: { type: 'string' },
      warmup: { type: 'string' },
      etcd: { type: 'string' },
      nats: { type: 'string' },
      keys: { type: 'string' },
      'value-bytes': { type: 'string', default: '256' },
      dir: { type: 'string' },
      against: { type: 'string' },
      picture: { type: 'string', default: 'store/bench.svg' },
      json: { type: 'string', default: 'store/bench.json' },
    },
  });
  const usual = values.quick ? QUICK : FULL;
  const defaults = values.short ? SHORT : usual;
  const rounds = positive('--rounds', values.rounds ?? defaults.rounds);
  if (!Number.isInteger(rounds))
    throw new RangeError(`--rounds: expected a whole number, got ${values.rounds}`);
  return {
    ...defaults,
    ...values,
    keys: positive('--keys', values.keys ?? defaults.keys),
    valueBytes: positive('--value-bytes', values['value-bytes']),
    rounds,
    seconds: positive('--seconds', values.seconds ?? defaults.seconds),
    heatSeconds: positive('--heat', values.heat ?? defaults.heatSeconds),
    warmupSeconds: positive('--warmup', values.warmup ?? defaults.warmupSeconds),
  };
}

/** Returns whether the flags select a load or a part, by its name or by one of the sets that it is in. */
export function selector({ only, quick: onlyQuick }) {
  return ({ name, sets = [], quick = false }) =>
    (!onlyQuick || quick) && (only?.some((text) => name.includes(text) || sets.includes(text)) ?? true);
}

/**
 * Rejoins a value of `--only` that contains spaces. nx removes the quotes, so the value arrives as several arguments.
 */
function withBlanks(args) {
  return args.reduce((joined, word) => {
    const [flag = ''] = joined.slice(-1);
    if (word.startsWith('--') || !/^--only=/.test(flag)) return [...joined, word];
    return [...joined.slice(0, -1), `${flag} ${word}`];
  }, []);
}

/**
 * The values of `choices` that a repeatable flag selects by comma-separated names. Without the flag, all values are
 * selected.
 */
export function chosen(flag, texts, choices) {
  const known = Object.keys(choices);
  const names = texts?.flatMap((text) => text.split(',')) ?? known;
  for (const name of names)
    if (!known.includes(name))
      throw new RangeError(`${flag}: expected some of ${known.join(', ')}, got ${name}`);
  return known.filter((name) => names.includes(name)).map((name) => choices[name]);
}
