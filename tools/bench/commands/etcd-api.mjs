// Measures etcd's API. It compares three nodes of this project with three nodes of etcd, sending the same gRPC calls to
// each leader. It also measures the gRPC layer alone.
// npx nx run tools:bench etcd-api [--only TEXT] [--rounds 5] [--seconds 1.5] [--etcd PROGRAM]
//   [--against DIRECTORY: another built checkout, instead of etcd]
import { readFlags } from '../flags.mjs';
import { ETCD_API_LOADS, measureEtcdApi } from '../parts/etcd-api.mjs';
import { loadLine } from '../report.mjs';
import { withWorkplace } from '../workplace.mjs';

const flags = readFlags();

await withWorkplace(flags.dir, measure, { etcd: flags.etcd });

async function measure(workplace) {
  if (workplace.etcd === undefined && flags.against === undefined)
    throw new Error('install etcd, or name it with --etcd');
  const names = ETCD_API_LOADS.filter((name) => flags.only?.some((text) => name.includes(text)) ?? true);
  const onRow = ({ shape }) => console.error(`${shape}: done`);
  const rows = await measureEtcdApi({ ...flags, ...workplace, onRow }, names);
  console.table(rows.map(loadLine));
}
