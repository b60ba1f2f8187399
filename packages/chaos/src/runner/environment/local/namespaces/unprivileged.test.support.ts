// A runner that a test starts as an unprivileged user. It cuts a link between two nodes, and prints what a node and the
// packet filters report.
import { until } from '@seaworthy/test-support';

import { chooseEnvironment } from '../../choose-environment.ts';
import { temporaryFolder } from '../../process/cleanup/temporary-folder.ts';
import { askByTcp, gossip } from '../../testing/gossip.test.support.ts';

const folder = await temporaryFolder('seaworthy-unprivileged-');
const environment = await chooseEnvironment('namespaces', {
  system: gossip({ ports: { client: 80, gossip: '7946/udp' }, user: 'daemon' }),
  nodes: ['n1', 'n2'],
  runId: 'test',
  directory: folder.path,
});
try {
  await environment.start();
  await environment.cut([{ from: 'n1', to: 'n2' }]);
  await until('a loss', async () => ((await environment.witness?.())?.get('n1>n2')?.lost ?? 0) > 0);
  const port = environment.nodes[1]?.ports?.['client'];
  const { uid, setUp } = await until('an answer', () => askByTcp(port), { retryOnError: true });
  process.stdout.write(JSON.stringify({ uid, setUp }));
} finally {
  await environment.stop();
  await folder.remove();
}
