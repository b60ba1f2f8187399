import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePorts, ManualPage, TestProcess } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const IDS = ['a', 'b', 'c'];

const TUTORIAL = ManualPage.read('guides/replicate-a-service.md');
const REFERENCE = ManualPage.read('reference/replica.md');
const [COUNTER = '', MACHINE = '', SERVICE = '', MACHINE_TEST = '', FIX = ''] = TUTORIAL.blocks('js');
const MENDED_MACHINE = MACHINE.replace(/snapshot\(\)[^]*/, `${FIX}}`);
const [RETRY = ''] = TUTORIAL.section('Retry with a session').blocks('js');
const [MEMBER = ''] = REFERENCE.section('Running replicas').blocks('js');
const [NEW_COUNTER = '', RESET = '', UPGRADE_TEST = ''] =
  REFERENCE.section('Upgrading replicas').blocks('js');
const [OLD_COUNTER = ''] = /^class [^]*?^\}\n/m.exec(COUNTER) ?? [];
const IMPORT_SIMULATE = `import { simulate } from '@seaworthy/chaos/simulator';\n`;

let project: string;
const started: TestProcess[] = [];

beforeAll(async () => {
  project = await mkdtemp(join(tmpdir(), 'seaworthy-replicas-'));
  await symlink(join(root, 'node_modules'), join(project, 'node_modules'), 'junction');
});

afterAll(async () => {
  await Promise.all(started.map((program) => program.stop('SIGKILL')));
  await rm(project, { recursive: true });
});

function node(args: readonly string[], env: NodeJS.ProcessEnv = {}, cwd = project): TestProcess {
  const options = { cwd, env: { ...process.env, ...env }, stdio: 'pipe' } as const;
  const program = new TestProcess(process.execPath, args, options);
  started.push(program);
  return program;
}

async function run(source: string): Promise<{ code: number | null; output: string }> {
  const program = node(['--input-type=module', '--eval', source]);
  return { code: await program.exited(), output: program.output };
}

/** Makes a folder in the project that has `machine` as its `machine.mjs`. */
async function tutorialFolder(name: string, machine: string): Promise<string> {
  const folder = join(project, name);
  await mkdir(folder);
  await writeFile(join(folder, 'machine.mjs'), machine);
  return folder;
}

describe.concurrent('the guides to replicas', () => {
  it('show a counter of 20 lines that runs on three processes, and survives a lost disk', async () => {
    expect(COUNTER).toBe(await readFile(join(root, 'packages/replica/examples/counter.mjs'), 'utf8'));
    expect(COUNTER.trimEnd().split('\n').length).toBeLessThanOrEqual(20);
    const ports = await freePorts(3);
    const source = COUNTER.replaceAll(/760\d/g, () => String(ports.shift()));
    await writeFile(join(project, 'counter.mjs'), source);
    const counted = async (member: TestProcess): Promise<string | undefined> =>
      (await member.printed(/counted (\d+)\ntotal/))[1];

    const members = IDS.map((id) => node(['counter.mjs', id]));
    expect((await Promise.all(members.map(counted))).sort()).toEqual(['1', '2', '3']);
    await members[0]?.stop('SIGKILL');
    await rm(join(project, 'data/a'), { recursive: true });
    expect(await counted(node(['counter.mjs', 'a']))).toBe('4');
  });

  it('show an HTTP counter that gives the documented answers at each step of the tutorial', async () => {
    const folder = await tutorialFolder('service', MACHINE);
    const ports = await freePorts(6);
    const withPorts = (text: string): string =>
      text.replaceAll(/(760|800)([123])/g, (_, kind, at) =>
        String(ports[(kind === '760' ? -1 : 2) + Number(at)]),
      );
    await writeFile(join(folder, 'service.mjs'), withPorts(SERVICE));
    const [commands = [], first = [], afterKill = [], afterRestart = []] = TUTORIAL.section(
      'Serve it over HTTP',
    )
      .blocks('sh')
      .map((block) => withPorts(block).trim().split('\n'));
    const start = async (command = ''): Promise<TestProcess> => {
      const member = node(command.split(' ').slice(1), {}, folder);
      await member.printed(/^ready$/m);
      return member;
    };
    const request = async (lines: readonly string[]): Promise<void> => {
      expect(lines).not.toEqual([]);
      for (const line of lines) {
        const [, address, body, answer] = /^curl (\S+)(?: -d (\S+))? +# (.*)$/.exec(line) ?? [];
        const response = await fetch(`http://${address}`, {
          headers: { connection: 'close' },
          ...(body !== undefined && { method: 'POST', body }),
        });
        expect(await response.text()).toBe(`${answer}\n`);
      }
    };

    const members = await Promise.all(commands.map(start));
    await request(first);
    await members[0]?.stop('SIGKILL');
    await request(afterKill);
    members[0] = await start(commands[0]);
    await request(afterRestart);

    await Promise.all(members.map((member) => member.stop('SIGKILL')));
    await writeFile(join(folder, 'machine.mjs'), MENDED_MACHINE);
    await Promise.all(commands.map(start));
    await request(afterRestart);
  });

  it('show a test that finds the documented bug, and passes once the bug is fixed', async () => {
    const test = async (name: string, machine: string): Promise<{ code: number | null; output: string }> => {
      const program = node(
        ['--input-type=module', '--eval', MACHINE_TEST],
        {},
        await tutorialFolder(name, machine),
      );
      return { code: await program.exited(), output: program.output };
    };
    const [shown = ''] = TUTORIAL.blocks('text');
    const { code, output } = await test('failing', MACHINE);
    expect(code).toBe(1);
    // Compare without numbers and without the shrunk run. The numbers change with the simulator, and a slow machine
    // shrinks the run less.
    const [finding = ''] = shown.split('The shortest run');
    const withoutNumbers = (text: string): string => text.replaceAll(/-?\d[\d.,]*/g, 'N');
    for (const line of finding.split('\n'))
      expect(withoutNumbers(output)).toContain(withoutNumbers(line.trim()));

    expect(await test('mended', MENDED_MACHINE)).toMatchObject({ code: 0 });
  });

  it('show a retry loop that never runs a command twice', async () => {
    const seats = `class Seats {
      owners = new Map();
      apply({ seat, owner }, { index }) {
        if (this.owners.has(seat)) return { heldBy: this.owners.get(seat) };
        this.owners.set(seat, owner);
        return { token: index };
      }
      snapshot() {
        return [...this.owners];
      }
      restore(owners) {
        this.owners = new Map(owners);
      }
    }`;
    const simulation = `await simulate({
      stateMachine: () => new Seats(),
      async workload({ id, round, replica, shared }) {
        const command = { seat: id + '.' + round, owner: 'me' };
        const member = { propose: (...args) => replica().propose(...args) };
        if ('heldBy' in (await proposeUntilKnown(member, command, { timeoutMs: 300 }))) throw new Error('ran twice');
      },
      seeds: 1,
    });`;
    expect(await run(IMPORT_SIMULATE + seats + RETRY + simulation)).toEqual({ code: 0, output: '' });
  });

  it('show how to back up, restore and recover a counter', async () => {
    const section = REFERENCE.section('Backing up and recovering replicas');
    const [backup = '', restore = '', look = '', recover = ''] = section.blocks('js');
    const { code, output } = await run(`import { startReplica } from '@seaworthy/replica';
      ${OLD_COUNTER}
      const options = { id: 'a', cluster: 'a=127.0.0.1:0', dataDirectory: 'lost', stateMachine: () => new Counter() };
      let replica = await startReplica(options);
      const add = () => replica.propose(1, { timeoutMs: 60_000 });
      await add();
      ${backup}
      await add();
      await replica.stop();
      options.dataDirectory = 'restored';
      ${restore}
      replica = await startReplica(options);
      console.log(await add());
      await replica.stop();
      ${look}
      ${recover}
      replica = await startReplica(options);
      console.log(await add(), damage.length);
      await replica.stop();`);
    expect({ code, output }).toEqual({ code: 0, output: '2\n3 0\n' });
  });

  it('show how to simulate an upgrade', async () => {
    const classes = OLD_COUNTER.replace('Counter', 'OldCounter') + NEW_COUNTER;
    expect(await run(IMPORT_SIMULATE + classes + UPGRADE_TEST)).toEqual({ code: 0, output: '' });
  });

  it('show how to upgrade three processes one by one', async () => {
    // Each line of input is a call, whose result or error code is printed.
    const calls = `const { createInterface } = await import('node:readline');
      createInterface(process.stdin).on('line', (line) =>
        eval(line).catch((error) => error.code).then((result) => console.log('=', result)));
      process.stdin.unref();
      await replica.closed;`;
    const program = MEMBER.replace('await replica.closed;', calls);
    await writeFile(join(project, 'old.mjs'), OLD_COUNTER + program);
    await writeFile(join(project, 'new.mjs'), NEW_COUNTER + program);
    const CLUSTER = (await freePorts(3)).map((port, at) => `${IDS[at]}=127.0.0.1:${port}`).join();
    const start = (file: string, id: string): TestProcess =>
      node([file], { MEMBER: id, DATA: id, CLUSTER, SECRET: 'sixteen bytes or more' });
    const ready = (file: string, id: string): Promise<TestProcess> => {
      const member = start(file, id);
      return member.printed(/^ready$/m).then(() => member);
    };
    const upgrade = async (member: TestProcess, id: string): Promise<TestProcess> => {
      expect(await member.stop()).toBe(0);
      return await ready('new.mjs', id);
    };
    const call = async (member: TestProcess, code: string): Promise<string | undefined> => {
      member.output = '';
      member.child.stdin?.write(`${code.replace('await ', '').trim()}\n`);
      return (await member.printed(/^= (.*)\n/m))[1];
    };

    let [a, b, c] = await Promise.all([ready('old.mjs', 'a'), ready('old.mjs', 'b'), ready('old.mjs', 'c')]);
    a = await upgrade(a, 'a');
    expect(await call(a, 'replica.propose(-5)')).toBe('-5');
    b = await upgrade(b, 'b');
    expect(await call(b, RESET)).toBe('level_not_reached');
    c = await upgrade(c, 'c');
    await c.printed(/^level/m);
    expect(await call(c, 'replica.read((counter) => counter.total)')).toBe('-5');
    expect(await call(a, RESET)).toBe('0');
    expect(await call(c, 'replica.propose(-5)')).toBe('0');

    await c.stop();
    await start('old.mjs', 'c').printed(/start c with a newer release|release_too_old/);
  });
});
