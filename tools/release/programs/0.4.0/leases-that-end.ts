// A server whose locks expire after 2 s passes the test of their expiry.
// Slow.
import { workloads } from '@seaworthy/chaos/runner';

import { expectValid } from '../0.2.0/support/system.ts';

await expectValid({ workload: workloads.lock({ leaseMs: 2000, maxLeaseMs: 3000 }), timeLimit: 10 });
