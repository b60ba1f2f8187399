// A second runner on the same engine, with three commands:
// - `leave ID IMAGE` leaves a volume, a tag and a network behind, and prints the volume and the tag.
// - `clean ID` removes leftovers, and removes its own run with that id.
// - `choose FOLDER` prints the environment that `auto` chooses.
import { docker } from './docker-cli.ts';
import { ownedTag } from './image-tags.ts';
import { labelFlags, removeLeftovers, removeRun } from './labels.ts';

const [action, subject = '', image = ''] = process.argv.slice(2);
if (action === 'leave') {
  const tag = ownedTag('seaworthy-test');
  await docker(['tag', image, tag]);
  const volume = await docker(['volume', 'create', ...labelFlags(subject)]);
  await docker(['network', 'create', ...labelFlags(subject), `seaworthy-${subject}`]);
  process.stdout.write(`${volume} ${tag}`);
} else if (action === 'clean') {
  await removeLeftovers();
  await removeRun(subject);
} else {
  const { chooseEnvironment } = await import('../../choose-environment.ts');
  const { seaworthyServer } = await import('../../../../seaworthy/system/server.ts');
  const options = { system: seaworthyServer(), nodes: ['n1'], runId: 'choose', directory: subject };
  const environment = await chooseEnvironment('auto', options);
  process.stdout.write(environment.description);
  await environment.stop();
}
