import { readdir } from 'node:fs/promises';
import { Agent, request } from 'node:http';

import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import { FakeStatefulSet } from '../testing/fake-stateful-set.ts';
import {
  ask,
  change,
  findLeader,
  membersOf,
  ProcessCluster,
  untilVoters,
  untilWhileRunning,
  type Machine,
} from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterAll(() => processCluster.close());

async function openSet({ onTestFinished }: TestContext): Promise<FakeStatefulSet> {
  const set = await FakeStatefulSet.open(processCluster);
  onTestFinished(async () => {
    await Promise.all(set.pods.map((pod) => pod.kill()));
    set.close();
  });
  return set;
}

async function untilScaled({ pods, replicas }: FakeStatefulSet): Promise<void> {
  await untilVoters(pods[0], ...pods.slice(0, replicas).map(({ name }) => name));
}

async function moveLeader(through: Machine, to: Machine): Promise<void> {
  await untilWhileRunning(`${to.name} to lead`, async () => {
    await change(through, 'POST', '/v1/leader', { to: to.name });
    return (await to.status())?.role === 'leader';
  });
}

async function retiredIn(pod: Machine): Promise<readonly string[]> {
  return (await readdir(pod.directory)).filter((name) => name.startsWith('retired-'));
}

describe.concurrent('the pods of a StatefulSet', () => {
  it('adjust the membership to the number of replicas while clients write', async (context) => {
    const set = await openSet(context);
    const [first, , , fourth, fifth] = set.pods;
    await set.scale(3);
    await untilScaled(set);
    const writer = new Writer(first);
    await writer.write();
    await set.scale(5);
    await untilScaled(set);

    await moveLeader(first, fourth);
    await fifth.kill();
    await Promise.all([set.scale(3), writer.write(10)]);
    await untilScaled(set);

    await Promise.all([set.scale(5), writer.write(10)]);
    await untilScaled(set);
    for (const pod of [fourth, fifth]) expect(await retiredIn(pod)).toHaveLength(1);

    await Promise.all([set.scale(1), writer.write(10)]);
    await untilScaled(set);
    await writer.confirm(first);
  });

  it('delay their shutdown while it would cost the cluster its majority', async (context) => {
    const set = await openSet(context);
    const [hanging, healthy, updated] = set.pods;
    await set.scale(3);
    await untilScaled(set);
    const writer = new Writer(healthy);
    for (const { program } of [healthy, updated])
      await program.until('all addresses in the log', ({ stdout }) =>
        /"addresses":\{([^,}]+,){2}/.test(stdout),
      );
    set.isApiDown = true;
    hanging.program.child.kill('SIGSTOP');
    const stopped = updated.stop();
    await updated.says(/delays its stop.*kv-0/);
    await writer.write();
    expect(updated.runs).toBe(true);
    hanging.program.child.kill('SIGCONT');
    await stopped;
    await writer.write();

    set.isApiDown = false;
    await set.scale(0);
    await set.scale(3);
    await untilScaled(set);
    expect((await membersOf(healthy)).map(({ id }) => id).sort()).toEqual(['kv-0', 'kv-1', 'kv-2']);
    await writer.confirm(updated);
  });

  it('form no second cluster when three of five volumes are lost', async (context) => {
    const set = await openSet(context);
    const [lost, survivors] = [set.pods.slice(0, 3), set.pods.slice(3)];
    await set.scale(5);
    await untilScaled(set);
    const writer = new Writer(...set.pods);
    await writer.write();
    await writer.confirm(...survivors);
    await Promise.all(set.pods.map((pod) => pod.kill()));
    for (const pod of lost) await pod.empty();

    // Kubernetes lists no address for a pod that is not scheduled.
    await set.publish(...lost);
    for (const pod of lost) set.start(pod);
    await set.pods[0].says(/waits for all 5 nodes to start the cluster; not found: kv-3, kv-4$/);
    await set.scale(5);
    const advice = await set.pods[3].says(
      /3 of the 5 voters have lost their data \([^)]*\)\. The latest log/,
    );
    const best = survivors.find(({ name }) => advice.includes(`The latest log is on ${name}`)) as Machine;
    expect(JSON.stringify(await ask(set.pods[3].url, 'GET', '/readyz'))).toContain('lost their data');

    await best.run('recover', best.directory, '--yes', '--at-next-start');
    await best.stop();
    set.start(best);
    await untilVoters(best, ...set.pods.map(({ name }) => name));
    await writer.confirm(...set.pods);
  });

  it('form no second cluster after a recovery was requested by mistake on a working cluster', async (context) => {
    const set = await openSet(context);
    const [first, , mistaken] = set.pods;
    await set.scale(3);
    await untilScaled(set);
    await mistaken.ready();
    await mistaken.run('recover', mistaken.directory, '--yes', '--at-next-start');
    await mistaken.says(/will not recover at its next start/);
    await mistaken.kill();
    await set.start(mistaken).ready();
    const writer = new Writer(mistaken);
    await writer.write();
    await writer.confirm(first);
  });
});

describe('a leader that is stopped with --shutdown-delay-ms', () => {
  it('lets all requests of plain HTTP clients succeed, and closes their connections', async (context) => {
    const set = await openSet(context);
    // Use a long election timeout. On a busy machine, a spurious election would otherwise make requests fail.
    await set.scale(3, '--shutdown-delay-ms', '1500', '--election-timeout-ms', '2000');
    const pods = set.pods.slice(0, 3);
    await Promise.all(pods.map((pod) => pod.ready()));
    const { leader, followers } = await findLeader(...pods);
    const agent = new Agent({ keepAlive: true });
    const failures: string[] = [];
    let answers = 0;
    let isOver = false;
    /** A client that connects through a Kubernetes Service. It keeps its connection until the server closes it. */
    const client = async (pod: Machine): Promise<void> => {
      for (let n = 0; !isOver; n++) {
        const { status, isClosed } = await send(agent, pod, n % 4 === 3 ? 'GET' : 'PUT');
        answers++;
        if (status !== '200') failures.push(`${pod.name}: ${status}`);
        if (isClosed) return;
      }
    };
    const ofLeader = [leader, leader].map(client);
    const ofFollowers = [...followers, ...followers, ...followers].map(client);
    await untilWhileRunning('some answers', () => Promise.resolve(answers > 50), leader);
    await Promise.all([leader.stop(), ...ofLeader]);
    isOver = true;
    await Promise.all(ofFollowers);
    agent.destroy();
    expect(failures).toEqual([]);
  });
});

function send(
  agent: Agent,
  { url }: Machine,
  method: string,
): Promise<{ status: string; isClosed: boolean }> {
  const headers = { host: 'kv.tests.svc', 'content-type': 'application/octet-stream' };
  return new Promise((resolve) => {
    request(`${url}/v1/kv/key`, { agent, method, headers }, (response) => {
      const isClosed = response.headers.connection === 'close';
      response.resume().on('end', () => resolve({ status: String(response.statusCode), isClosed }));
    })
      .on('error', (error) => resolve({ status: error.message, isClosed: true }))
      .end(method === 'PUT' ? 'value' : undefined);
  });
}
