// A durable register on one node survives whatever a test gets that names neither faults nor a time limit.
// Slow.
import { expectValid } from './support/system.ts';

await expectValid({
  workload: 'register',
  nemesis: undefined,
  timeLimit: undefined,
  operationTimeoutMs: 2000,
});
