import { randomBytes, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';

import { systemClock, systemRandom } from '@seaworthy/core';

import { chooseEnvironment, type EnvironmentChoice } from '../runner/environment/choose-environment.ts';
import { temporaryFolder } from '../runner/environment/process/cleanup/temporary-folder.ts';
import { CheckedLoad } from '../seaworthy/live/checked-load.ts';
import { createLiveServer } from '../seaworthy/live/live-server.ts';
import { ManualNemesis } from '../seaworthy/live/manual-nemesis.ts';
import { createLiveFeed } from '../seaworthy/system/live-feed.ts';
import { seaworthyServer } from '../seaworthy/system/server.ts';
import { listenLocally } from './listen-locally.ts';

export interface LiveOptions {
  readonly nodes: number;
  readonly port: number;
  readonly rate: number;
  readonly env: EnvironmentChoice;
  readonly signal: AbortSignal;
  readonly print: (text: string) => void;
}

/**
 * Runs a cluster under load, with a page for observing it and injecting faults, until `signal` is aborted.
 */
export async function liveCommand({ nodes, port, rate, env, signal, print }: LiveOptions): Promise<void> {
  // Try the port first, so that a mistake is reported before a cluster has been started.
  const probe = createServer((early) => early.destroy());
  await listenLocally(probe, port);
  await once(probe.close(), 'close');
  const folder = await temporaryFolder('seaworthy-live-');
  const environment = await chooseEnvironment(env, {
    system: seaworthyServer(),
    nodes: Array.from({ length: nodes }, (_, position) => `n${position + 1}`),
    runId: randomBytes(4).toString('hex'),
    directory: folder.path,
  });
  const load = new CheckedLoad(randomInt(2 ** 31), rate);
  const feed = createLiveFeed(environment, signal);
  const nemesis = new ManualNemesis({
    environment,
    load,
    clock: systemClock,
    random: systemRandom,
    onApplied: (text, { cut, stopped, frozen }) => feed.note(text, { cut, killed: stopped, paused: frozen }),
  });
  const token = randomBytes(24).toString('base64url');
  const server = createLiveServer({ environment, feed, nemesis, load, token });
  try {
    print(`Starting ${nodes} nodes (${environment.description}).`);
    await environment.start();
    // A page that was left open may still show the faults of an earlier cluster.
    feed.note('started a new cluster', { cut: [], killed: [], paused: [] });
    print(`\n  http://127.0.0.1:${await listenLocally(server, port)}\n\nCtrl-C stops everything.`);
    await load.run(environment, signal);
  } finally {
    nemesis.end();
    server.close();
    server.closeAllConnections();
    await environment.stop();
    await folder.remove();
  }
}
