// A client that has lost its connection tries only once to listen again.
import test from '../applications/postgres-js/chaos.mjs';
import { confirm, restart, unshippedAfter } from './script.mjs';

await confirm(test, (shop) => unshippedAfter(shop, () => restart(shop, 'postgres', 15_000)));
