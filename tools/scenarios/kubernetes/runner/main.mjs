// Runs in the node's container. Its argument is JSON: the names of the scenarios, and the tags of the images.
import { writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';

import { SCENARIOS } from '../scenarios/index.mjs';
import { brokenPromises } from './judge.mjs';
import { keepPodLogs } from './pod-logs.mjs';
import { Release } from './release.mjs';

const { names, images } = JSON.parse(process.argv[2]);
const seconds = (ms, digits) => `${(ms / 1000).toFixed(digits)} s`;

/**
 * Resolves to the reasons why the scenario failed, and, if the store could be read, to the acknowledged keys that were
 * lost.
 */
async function attempt(scenario, release) {
  const errors = [];
  const record = (error) => void errors.push(error.stack);
  try {
    await scenario.run(release);
    for (const writer of release.writers) if (!writer.isStopped) await writer.untilProgress();
  } catch (error) {
    record(error);
  }
  await Promise.all(release.writers.map((writer) => writer.stop()));
  const lost = await Promise.all(release.writers.map((writer) => writer.findLost())).catch(record);
  return { errors, lost: lost?.flat() };
}

function print(name, { figures, lost, problems, elapsedMs }) {
  const sum = (count) => figures.reduce((total, each) => total + count(each), 0);
  const gapMs = Math.max(0, ...figures.map((each) => each.gapMs));
  console.log(
    `${problems.length === 0 ? 'ok' : 'FAILED'} ${name}: ${sum((each) => each.acknowledged)} acknowledged, ` +
      `${lost?.length ?? 'unknown how many'} lost, ${sum((each) => each.failures.length)} failed, ` +
      `longest gap ${seconds(gapMs, 1)} (took ${seconds(elapsedMs, 0)} at load ${loadavg()[0].toFixed(1)})`,
  );
  for (const { name: client, acknowledged, failures, gapMs: own } of figures) {
    const first = failures.length === 0 ? '' : `; first: ${failures[0].slice(0, 200)}`;
    console.log(
      `    ${client}: ${acknowledged} acknowledged, ${failures.length} failed, longest gap ${seconds(own, 1)}${first}`,
    );
  }
  for (const problem of problems) console.log(problem.replace(/^/gm, '  ! '));
}

async function saveState(release, figures) {
  const state = await release.kubectl('get', 'pods,pvc,events', '-o', 'wide').catch((error) => error.message);
  const failures = figures.flatMap(({ name, failures: all }) => all.map((each) => `${name}: ${each}`));
  await writeFile(`/var/log/kubernetes/${release.namespace}.log`, [state, ...failures, ''].join('\n'));
}

let current;
process.stdin.resume().on('end', () => Promise.resolve(current?.remove()).finally(() => process.exit(130)));
const stopKeepingLogs = keepPodLogs();
const failed = [];
for (const scenario of SCENARIOS.filter(({ name }) => names.includes(name))) {
  const reason = await scenario.skip?.();
  if (reason !== undefined) {
    console.log(`skipped ${scenario.name}: ${reason}`);
    continue;
  }
  const began = performance.now();
  current = new Release(`${scenario.name}-${Date.now().toString(36).slice(-5)}`, images);
  await current.create();
  const { errors, lost } = await attempt(scenario, current);
  const figures = current.writers.flatMap((writer) => writer.figures);
  const problems = [...errors, ...brokenPromises({ figures, lost: lost ?? [] }, scenario.promises)];
  print(scenario.name, { figures, lost, problems, elapsedMs: performance.now() - began });
  if (problems.length > 0) failed.push(scenario.name);
  await saveState(current, figures);
  await current.remove();
}
stopKeepingLogs();
console.log(failed.length === 0 ? 'Every promise was kept' : `Failed: ${failed.join(', ')}`);
// Exit explicitly, because the clients of a failed scenario may still be open.
process.exit(failed.length === 0 ? 0 : 1);
