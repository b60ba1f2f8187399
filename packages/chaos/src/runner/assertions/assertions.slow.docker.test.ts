import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { helperImage } from '../environment/containers/compose/helper-image.ts';
import { escapeDollars } from '../environment/containers/compose/model/compose-model.ts';
import { saveLogs } from '../environment/containers/docker/save-logs.ts';
import { readIncomplete } from '../environment/logs/log-ends.ts';
import { startSystem } from '../scripted/start-system.ts';

/** Every start empties the SDK's file. The first one fails an assertion and exits, and the engine starts the second. */
const SERVER = String.raw`open $out, '>', $ENV{ANTITHESIS_SDK_LOCAL_OUTPUT} or die;
  if (mkdir '/tmp/started') {
    syswrite $out, '{"antithesis_assert":{"assert_type":"always","must_hit":true,"hit":true,"condition":false,"message":"first"}}';
    syswrite STDOUT, 'torn';
    exit 1;
  }
  warn "panic\n";
  $s = IO::Socket::INET->new(LocalPort => 7000, Listen => 5); close $c while $c = $s->accept;`;

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), 'seaworthy-asserting-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

describe.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')('containers (SEAWORTHY_TEST_DOCKER=1)', () => {
  it('keep the failed assertions of a service without root that the engine has restarted', async () => {
    const compose = join(scratch(), 'compose.json');
    const entrypoint = ['perl', '-MIO::Socket::INET', '-e', escapeDollars(SERVER)];
    const app = { image: await helperImage(), entrypoint, user: '1234', restart: 'always', expose: [7000] };
    writeFileSync(compose, JSON.stringify({ services: { app } }));
    const running = await startSystem({ compose, system: { name: 'app', logs: { never: [/^panic$/] } } });
    await expect(running.stop()).rejects.toThrow(/app failed the assertion `first`\napp logged `panic`/);
  });

  it('are searched even if their service is not a node', async () => {
    const [compose, image] = [join(scratch(), 'compose.json'), await helperImage()];
    const listen = escapeDollars(SERVER.split('\n').at(-1) ?? '');
    const app = { image, entrypoint: ['perl', '-MIO::Socket::INET', '-e', listen], expose: [7000] };
    const migrate = { image, entrypoint: ['echo', 'panic'] };
    const depends_on = { migrate: { condition: 'service_completed_successfully' } };
    writeFileSync(compose, JSON.stringify({ services: { app: { ...app, depends_on }, migrate } }));
    const running = await startSystem({ compose, system: { name: 'app', logs: { never: [/^panic$/] } } });
    await expect(running.stop()).rejects.toThrow(/migrate logged `panic`/);
  });

  it('have a log that says so if the engine does not deliver it', async () => {
    const file = join(scratch(), 'n1.log');
    await saveLogs('seaworthy-no-such-container', file);
    expect(readIncomplete(readFileSync(file, 'utf8').trimEnd())).toMatch(/no such container/i);
  });
});
