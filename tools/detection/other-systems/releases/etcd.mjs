// One etcd from the PATH, with default options.
import { defineTest } from '@seaworthy/chaos/runner';

import example from '../../../../packages/chaos/examples/etcd.mjs';

const { system, client } = example.definition;

export default defineTest({ system, client, nodes: 1, workload: 'register' });
