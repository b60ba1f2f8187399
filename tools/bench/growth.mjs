import { startFloor } from './clusters/floor.mjs';
import { startSeaworthy } from './clusters/seaworthy.mjs';
import { measureGroup } from './measure-group.mjs';

/** Each point is measured only briefly. There are many points, and the lines through them reveal any noise. */
const AT_EACH_POINT = { rounds: 2, heatSeconds: 2 };
const PLAN = { mix: { put: 1 }, valueBytes: 256, keys: 1000, inFlight: 256, connections: 1 };

/**
 * The parameters that grow, one at a time. The other parameters keep their values from {@link PLAN}, with three nodes.
 */
export const AXES = [
  { name: 'nodes', label: 'servers', values: [1, 3, 5] },
  { name: 'valueBytes', label: 'bytes of a value', values: [64, 512, 4096, 32_768] },
  { name: 'keys', label: 'keys in the store', values: [1000, 10_000, 100_000] },
];

/**
 * Measures the cost of a put as the cluster, the values and the store grow. Returns the points of each axis, in order.
 */
export async function measureGrowth(options) {
  const starters = [startFloor, startSeaworthy, ...(options.etcd ? [options.etcd.start] : [])];
  const onRow = ({ shape }) => console.error(`${shape}: done`);
  const lengths = options.short ? {} : AT_EACH_POINT;
  const growth = {};
  for (const { name, label, values } of AXES) {
    growth[name] = [];
    for (const value of options.short ? values.slice(0, 2) : values) {
      const { nodes = 3, ...plan } = { ...PLAN, [name]: value };
      const shape = {
        name: `put, 256 in flight: ${value} ${label}`,
        without: name === 'keys' ? ['floor'] : [],
        plan: { ...plan, fill: name === 'keys' },
      };
      const start = starters.map((starter) => (folder) => starter(folder, { nodes }));
      const [row] = await measureGroup(start, [shape], { ...options, ...lengths, onRow });
      growth[name].push({ value, ...row });
    }
  }
  return growth;
}
