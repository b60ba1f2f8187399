import { parseArgs } from 'node:util';

/**
 * The minimum sizes. The benchmark rows need full pages in the second half of the keys, and a few users of their own.
 */
const MINIMUM = { keys: 1000, leases: 1, watches: 1, users: 5 };

export function readFlags() {
  const { values } = parseArgs({
    options: {
      keys: { type: 'string', default: '20000,2000000' },
      leases: { type: 'string', default: '100,10000' },
      watches: { type: 'string', default: '100,10000' },
      users: { type: 'string', default: '100,10000' },
      jobs: { type: 'string', default: '1,10' },
      'in-flight': { type: 'string', default: '1' },
      'round-ms': { type: 'string', default: '70' },
      etcd: { type: 'string' },
      only: { type: 'string', multiple: true },
      dir: { type: 'string' },
    },
  });
  const [small, large] = [{}, {}];
  for (const [name, minimum] of Object.entries(MINIMUM)) {
    const sizes = values[name].split(',').map(Number);
    if (sizes.length !== 2 || !sizes.every((size) => Number.isInteger(size) && size >= minimum))
      throw new RangeError(
        `--${name}: expected SMALL,LARGE, whole numbers from ${minimum}, got ${values[name]}`,
      );
    [small[name], large[name]] = sizes;
  }
  const factors = values.jobs.split(',').map(Number);
  if (factors.length !== 2 || !factors.every((factor) => factor > 0))
    throw new RangeError(`--jobs: expected SMALL,LARGE, factors of the usual sizes, got ${values.jobs}`);
  const load = { inFlight: countIn(values, 'in-flight'), roundMs: countIn(values, 'round-ms') };
  return { small, large, factors, load, only: values.only, dir: values.dir, etcd: values.etcd };
}

function countIn(values, name) {
  const count = Number(values[name]);
  if (Number.isInteger(count) && count > 0) return count;
  throw new RangeError(`--${name}: expected a whole number from 1, got ${values[name]}`);
}
