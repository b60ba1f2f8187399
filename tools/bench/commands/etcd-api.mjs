// etcd's API: three nodes of this project against three of etcd, with the same calls of gRPC to the leader of each.
// npx nx run tools:bench-etcd-api [--only TEXT] [--rounds 5] [--seconds 1.5] [--etcd PROGRAM]
import { readFlags } from '../flags.mjs';
import { measureEtcdApi } from '../parts/etcd-api.mjs';
import { pairedRatio } from '../report.mjs';
import { withWorkplace } from '../workplace.mjs';

const WANTED = [
  'put 256 B, 1 in flight',
  'put 256 B, 64 in flight',
  'put 256 B, 1000 in flight',
  'linearizable get 256 B, 1000 in flight',
  'transactions of 3 operations',
  'renewals of a lease',
  'ranges of 1,000 keys',
];
const flags = readFlags();

await withWorkplace(flags.dir, measure, { etcd: flags.etcd });

async function measure(workplace) {
  if (workplace.etcd === undefined) throw new Error('install etcd, or name it with --etcd');
  const names = WANTED.filter((name) => flags.only?.some((text) => name.includes(text)) ?? true);
  const onRow = ({ shape }) => console.error(`${shape}: done`);
  const rows = await measureEtcdApi({ ...flags, ...workplace, onRow }, names);
  console.table(
    rows.map((row) => {
      const { seaworthy, etcd } = row.systems;
      return {
        shape: row.shape,
        'seaworthy/s': Math.round(seaworthy.perSecond.median),
        'etcd/s': Math.round(etcd.perSecond.median),
        [`× ${etcd.label}`]: pairedRatio(row, 'perSecond', 'seaworthy', 'etcd'),
        'server µs s/e': `${seaworthy.serverMicros.median} / ${etcd.serverMicros.median}`,
        'p99 ms s/e': `${seaworthy.p99.median} / ${etcd.p99.median}`,
        errors: Object.values({ ...seaworthy.errors, ...etcd.errors }).length,
      };
    }),
  );
}
