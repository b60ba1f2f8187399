// Runs an upgrade on two machines from inside their hub's namespace, and prints what came of it.
import { defineTest } from '../../test-file/define-test.ts';
import { release, releasesIn, upgradeTo } from './set-test.test.support.ts';

const [config = '', store = '', program] = process.argv.slice(2);
const test = upgradeTo('new');
const second = program === undefined ? release('new') : { name: 'new', command: () => [program] };
const outcome = await defineTest({
  ...test,
  system: { ...test.system, runtime: 'native', versions: [release('old'), second] },
  ssh: { hosts: ['m1', 'm2'], config },
  nemesis: ['kill-all', 'clock-jump'],
  timeLimit: 20,
}).run({ store });
const releases = ['n1', 'n2'].map((node) => releasesIn(outcome, node).join());
process.stdout.write(JSON.stringify({ reasons: outcome.results.reasons, releases }));
