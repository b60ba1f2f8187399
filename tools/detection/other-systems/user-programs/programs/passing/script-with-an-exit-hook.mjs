// A script that forgets `stop()` ends, although a dependency and Node.js itself listen for signals.
import { startSystem } from '@seaworthy/chaos/runner';
import onExit from 'signal-exit';

import { system } from '../support/system.js';

onExit(() => undefined);
process.report.reportOnSignal = true;
await startSystem({ system, env: 'proxies', nodes: 1 });
