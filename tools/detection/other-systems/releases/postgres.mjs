// One PostgreSQL from the PATH at SERIALIZABLE, with the options of the guide to testing transactions.
import { defineTest } from '@seaworthy/chaos/runner';

import transactions from '../../../../packages/chaos/examples/postgres-transactions.mjs';

export default defineTest({
  system: {
    name: 'postgres',
    ports: { sql: 5432 },
    user: 'postgres',
    async setUp({ run, write }) {
      await run(['initdb', '--no-sync', '--username', 'postgres', 'db']);
      await write('db/pg_hba.conf', 'host all all all trust\n');
    },
    command: ({ host, ports }) => ['postgres', '-D', 'db', '-h', host, '-p', ports.sql, '-k', ''],
  },
  nodes: 1,
  client: transactions.definition.client,
  workload: 'list-append',
  isolation: 'serializable',
  rate: 1000,
  minOperations: 100,
});
