import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, parse } from 'node:path';
import { fileURLToPath } from 'node:url';

import { transform } from 'esbuild';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { bundleLaunched } from './command/bundle.mjs';

const PACKAGES = new URL('../../packages/', import.meta.url);

let directory;

beforeEach(() => {
  directory = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'seaworthy-command-')));
});

afterEach(() => fs.rmSync(directory, { recursive: true, force: true }));

function write(name, text) {
  const path = join(directory, name);
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
  return path;
}

function run(args, env = {}) {
  const options = { cwd: directory, env: { HOME: directory, ...env }, encoding: 'utf8' };
  const { status, stdout, stderr } = spawnSync(process.execPath, args, options);
  return { status, stdout, stderr };
}

describe('a launched bundle', () => {
  const printing = (word) => ({ status: 0, stdout: `${word}\n`, stderr: '' });
  const launch = (env) => run(['packages/tool/dist/command/launch.cjs'], env);
  const caches = () => {
    const cache = join(directory, '.cache/seaworthy');
    return fs.existsSync(cache) ? fs.readdirSync(cache).map((name) => join(cache, name)) : [];
  };

  function compile(code) {
    write('packages/tool/package.json', '{ "version": "1.0.0", "type": "module" }');
    write('packages/tool/dist/cli.js', code);
    write('packages/tool/dist/.tsbuildinfo', code);
  }

  async function build(code = `console.log('old');`) {
    compile(code);
    await bundleLaunched(join(directory, 'packages/tool'), join(directory, 'packages/tool/dist/command'));
  }

  it('runs the compiled modules instead if they are newer than the bundle', async () => {
    await build();
    compile(`console.log('new');`);
    expect(launch()).toEqual(printing('new'));
  });

  it('reuses its cache, but not for a different program of the same length', async () => {
    await build();
    launch();
    const { ino } = fs.statSync(caches()[0]);
    expect(launch()).toEqual(printing('old'));
    expect(fs.statSync(caches()[0]).ino).toBe(ino);
    await build(`console.log('new');`);
    expect(launch()).toEqual(printing('new'));
  });

  it.each([
    [
      'is damaged',
      (file) => fs.writeFileSync(file, fs.readFileSync(file, 'latin1').replace('old', 'odd'), 'latin1'),
    ],
    ['is empty', (file) => fs.truncateSync(file)],
    ['others may write', (file) => fs.chmodSync(file, 0o666)],
  ])('replaces a cache that %s', async (_, change) => {
    await build();
    launch();
    const [file] = caches();
    const { ino } = fs.statSync(file);
    change(file);
    expect(launch()).toEqual(printing('old'));
    expect(fs.statSync(file).ino).not.toBe(ino);
  });

  it('runs without a cache if it cannot store one, or if the cache is disabled', async () => {
    await build();
    for (const env of [{ HOME: write('file', '') }, { HOME: '' }, { NODE_DISABLE_COMPILE_CACHE: '1' }])
      expect(launch(env)).toEqual(printing('old'));
    expect(caches()).toEqual([]);
  });

  it.skipIf(process.geteuid?.() !== 0)('writes nothing into the home directory of another user', async () => {
    await build();
    fs.chownSync(directory, 12345, 12345);
    expect(launch()).toEqual(printing('old'));
    expect(fs.existsSync(join(directory, '.cache'))).toBe(false);
  });

  it('loads a built-in module of Node only when it is first used', async () => {
    await build(`import { isWorker } from 'node:cluster';
      const isLoaded = () => process.moduleLoadList.includes('NativeModule cluster');
      console.log(isLoaded(), isWorker, isLoaded());`);
    expect(launch()).toEqual(printing('false false true'));
  });

  it('fails with the same exit codes as an ES module, and with a readable stack trace', async () => {
    await build(`function broken() { throw new Error('no'); } await null; broken();`);
    const { status, stderr } = launch();
    expect(status).toBe(1);
    expect(stderr).toMatch(/at broken \(.*program\.cjs:\d+/);
    await build('await new Promise(() => {});');
    expect(launch().status).toBe(13);
  });
});

describe('on an older Node.js', () => {
  // None of these exit codes can be mistaken for a verdict, and systemd does not restart a server after 64.
  it.each([
    ['client/bin/seaworthy.js', 'client', 2, 'node12.22'],
    ['kv-server/bin/seaworthy-server.js', 'kv-server', 64, 'node12.22'],
    ['chaos/bin/seaworthy-chaos.js', 'chaos', 254, 'node12.22'],
    ['porcupine/bin/porcupine.js', 'porcupine', 254, 'node12.22'],
    ['kv-server/bundle/seaworthy.mjs', 'client', 2, 'es2022'],
    ['kv-server/bundle/seaworthy-server.mjs', 'kv-server', 64, 'es2022'],
  ])('%s names the version that %s needs, and exits with %d', async (path, name, status, target) => {
    const file = fileURLToPath(new URL(path, PACKAGES));
    const { engines } = JSON.parse(fs.readFileSync(new URL(`${name}/package.json`, PACKAGES), 'utf8'));
    const [needed, major, minor] = /(\d+)(?:\.(\d+))?/.exec(engines.node);
    for (const older of [`${major - 1}.10.0`, ...(minor ? [`${major}.${minor - 1}.2`] : [])]) {
      const pretend = write(
        'pretend.cjs',
        `Object.defineProperty(process.versions, 'node', { value: '${older}' });
        Object.defineProperty(process, 'version', { value: 'v${older}' });`,
      );
      const stderr = `${parse(file).name} needs Node.js ${needed} or later, but this is v${older}\n`;
      expect(run(['--require', pretend, file, '--help'])).toEqual({ status, stdout: '', stderr });
    }

    // Node.js parses a file before it runs the first line, so the file must have no syntax that `target` lacks.
    const compiled = async (options) => (await transform(fs.readFileSync(file), options)).code;
    expect((await compiled({ target })) === (await compiled({}))).toBe(true);
  });
});

describe('the bundled porcupine', () => {
  const check = (...flags) => {
    const events = ['a', 'b'].flatMap((key) => [
      { process: 0, type: 'invoke', f: 'get', key },
      { process: 0, type: 'ok', f: 'get', key, value: 'never written' },
    ]);
    write('history.jsonl', events.map((event) => JSON.stringify(event)).join('\n'));
    return run([
      fileURLToPath(new URL('porcupine/bin/porcupine.js', PACKAGES)),
      'check',
      'history.jsonl',
      ...flags,
    ]);
  };

  it('can check a history in worker threads', () => {
    expect(check('--model', 'kv', '--workers', '2')).toMatchObject({ status: 1, stderr: '' });
  });

  it("recognizes the constant ILLEGAL when a user's model imports it", () => {
    const model = `import { ILLEGAL } from '${new URL('porcupine/dist/index.js', PACKAGES)}';
      export default { name: 'none', init: () => 0, step: () => ILLEGAL, readInput: () => 0, readOutput: () => 0 };`;
    expect(check('--model', write('model.mjs', model))).toMatchObject({ status: 1, stderr: '' });
  });
});
