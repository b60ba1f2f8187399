import { once } from 'node:events';
import { createServer } from 'node:http';

import { connect } from '@seaworthy/client';

import { startShop } from './shop.ts';

const [name = 'a', port = '3000'] = process.argv.slice(2);
const url = `http://127.0.0.1:${port}`;
const onError = (error: unknown): void => void process.stderr.write(`${String(error)}\n`);

await using kv = await connect({ endpoints: process.env['SEAWORTHY_ENDPOINTS'] ?? '127.0.0.1:7400' });
await using shop = await startShop(kv, name, { url, ttlMs: 5000, reportEveryMs: 1000, onError });

const server = createServer((_request, response) => {
  Promise.all([shop.visit(), shop.instances()]).then(
    ([visit, instances]) =>
      response.end(`${shop.greeting()}, visitor ${visit}! We are at ${instances.join(', ')}\n`),
    () => response.writeHead(503).end(`${shop.greeting()}! Please come back later.\n`),
  );
});
await once(server.listen(Number(port), '127.0.0.1'), 'listening');
process.stdout.write(`${name} listens at ${url}\n`);

await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
server.close();
