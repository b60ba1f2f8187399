// Both forms of a checker keep what they have seen in variables of their module, so each must see the history once.
import { expectValid } from './support/system.ts';
import { createWorkload } from './support/tickets-workload.ts';

await expectValid({
  workload: createWorkload(),
});
