import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import {
  escapeDollars,
  unescapeDollars,
  type ComposeModel,
  type Mount,
  type Service,
} from '../model/compose-model.ts';
import { servicePorts } from '../model/service-ports.ts';
import { holdersOf } from '../network/network-holders.ts';
import { isolateMounts } from '../storage/isolate-mounts.ts';
import { isolateServices } from './isolate-services.ts';

const labels = { run: '1' };
const logging = { driver: 'local', options: {} };
const isolation = { labels, logging, nodes: ['a'], allowOutside: [], onWithheld: () => undefined };

/** Isolates the services and their mounts, and returns what was withheld from them. */
function isolate(model: ComposeModel, allowOutside: readonly string[] = []): string[] {
  const withheld: string[] = [];
  const options = {
    labels,
    logging,
    nodes: [],
    allowOutside,
    onWithheld: (_: string, what: string) => void withheld.push(what),
  };
  isolateServices(model, options);
  isolateMounts(model, { ...options, projectFolder: tmpdir(), scratch: tmpdir(), imageVolumes: () => [] });
  return withheld;
}

describe('the services of a compose file', () => {
  it('lose their container names and published ports, but are still found by those names', () => {
    const model: ComposeModel = { name: 'own', services: { a: { container_name: 'db', ports: ['80:80'] } } };
    isolateServices(model, isolation);
    const networks = { default: { aliases: ['db'] } };
    expect(model).toEqual({
      services: { a: { networks, labels, stop_grace_period: '0s', logging } },
    });
  });

  it.each<[Service, RegExp]>([
    [{ network_mode: 'host' }, /network_mode: host/],
    [{ network_mode: 'service:b' }, /an address for each node/],
    [{ volumes_from: ['container:live:rw'] }, /outside the project \(volumes_from\)/],
    [{ provider: { type: 'cloud' } }, /is run by a provider/],
    [{ deploy: { replicas: 0 } }, /has 0 replicas/],
  ])('are refused if they have the setting %j', (a, message) => {
    expect(() => isolateServices({ services: { a } }, isolation)).toThrow(message);
  });

  it('get their addresses in the order of depends_on, so that a dependency keeps its fixed address', () => {
    const services = {
      db: { networks: { default: { ipv4_address: '10.0.0.2' } } },
      migrate: { network_mode: 'none', depends_on: { db: { condition: 'service_healthy' } } },
      app: { networks: { default: null }, depends_on: ['migrate'] },
    };
    expect(holdersOf({ services }, 'helper', labels).services['app']?.depends_on).toEqual(['db']);
  });

  it('get their client port from the option `port`, the compose file or the image', () => {
    const image = { ExposedPorts: { '9000/tcp': {}, '80/tcp': {} } };
    const service = {
      ports: [{ target: 53, protocol: 'udp' }, '127.0.0.1:7400-7402:7400/tcp'],
      expose: [7500],
    };
    expect(Object.keys(servicePorts(service, image))).toEqual([
      'client',
      'udp53',
      'tcp7500',
      'tcp80',
      'tcp9000',
    ]);
    expect(servicePorts(service, image)['client']).toEqual({ port: 7400, protocol: 'tcp' });
    expect(servicePorts({}, image)['client']?.port).toBe(80);
    expect(servicePorts(service, image, 1)['client']?.port).toBe(1);
    expect(servicePorts({}, {})).toEqual({});
  });
});

describe('the mounts of a compose file', () => {
  it('give the run no access to old data, and cannot change the original files', () => {
    const folder = mkdtempSync(join(tmpdir(), 'seaworthy-$mounts-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    for (const file of ['data/x', 'one/x', 'init/a.sql', 'db.conf']) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), 'old');
    }
    const at = (name: string): string => escapeDollars(join(folder, name));
    const volumes = [
      ...[
        `${at('data')}:/srv:rw`,
        `${at('one')}:/opt/pg/main:rw`,
        `${at('none')}:/x`,
        `${at('init')}:/init:rw`,
      ],
      ...[{ type: 'bind', source: at('db.conf'), target: '/db.conf' }, `${at('data')}:/seed:ro`, 'own:/v:rw'],
    ];
    const model: ComposeModel = {
      services: { a: { volumes } },
      volumes: { own: { name: 'live', external: true }, nfs: { driver_opts: { device: ':/live' } } },
    };
    const options = { ...isolation, projectFolder: folder, scratch: folder, imageVolumes: () => ['/opt/pg'] };
    expect(isolateMounts(model, options).notes).toEqual([
      'these mounts start empty: volume own, volume nfs, ./data, ./one, ./none',
      'these mounts are copies: ./init, ./db.conf',
    ]);
    const mounts = model.services['a']?.volumes as Mount[];
    expect(mounts.map(({ type, read_only }) => `${type}${read_only ? ' ro' : ''}`).join()).toBe(
      'volume,volume,volume,volume,bind,bind ro,volume',
    );
    expect(mounts[4]?.source).not.toBe(at('db.conf'));
    expect(readFileSync(unescapeDollars(mounts[4]?.source ?? ''), 'utf8')).toBe('old');
    expect(Object.values(model.volumes ?? {})).toEqual(Array(6).fill({ labels }));
  });

  it('keep the settings in a folder that is named like a data folder, and let services share an empty folder', () => {
    const folder = mkdtempSync(join(tmpdir(), 'seaworthy-mounts-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [db, certs] = [join(folder, 'db'), join(folder, 'certs')];
    for (const each of [db, certs]) mkdirSync(each);
    writeFileSync(join(db, 'sync.conf'), 'always');
    const model: ComposeModel = {
      services: {
        a: { volumes: [`${certs}:/certs:ro`, `${db}:/etc/store:rw`, `${db}:/docker-entrypoint-initdb.d:rw`] },
        setup: { volumes: [`${certs}:/out:rw`] },
      },
    };
    const { folders } = isolateMounts(model, {
      ...isolation,
      projectFolder: folder,
      scratch: folder,
      imageVolumes: () => [],
    });
    expect(folders[1]?.contents).toMatchObject({ isData: false, entries: ['sync.conf'] });
    const [written] = model.services['setup']?.volumes as Mount[];
    expect(model.services['a']?.volumes).toMatchObject([
      { type: 'volume', source: written?.source, read_only: true },
      { type: 'volume', source: folders[1]?.key },
      { type: 'volume', source: folders[1]?.key },
    ]);
  });
});

describe('a setting that gives a container access to the outside', () => {
  it.each<[Service, string]>([
    [{ privileged: true }, 'privileged'],
    [{ pid: 'host' }, 'host'],
    [{ ipc: 'host' }, 'host'],
    [{ network_mode: 'bridge' }, 'bridge'],
    [{ cap_add: ['IPC_LOCK', 'NET_ADMIN'] }, 'NET_ADMIN'],
    [{ security_opt: ['systempaths=unconfined'] }, 'systempaths'],
    [{ devices: ['/dev/example'] }, 'devices'],
    [{ deploy: { resources: { reservations: { devices: [{}] } } } }, 'devices'],
    [{ post_start: [{ privileged: true }] }, 'privilege'],
    [{ use_api_socket: true }, 'use_api_socket'],
    [{ field_of_a_later_compose: 'x' }, 'later'],
    [{ volumes: ['/in/a/vm/engine.sock:/engine:ro'] }, 'engine.sock'],
    [{ volumes: [{ type: 'npipe', source: 'example-pipe', target: '/pipe' }] }, 'example-pipe'],
  ])('is withheld unless the test allows it: %j', (service, word) => {
    const services = { a: structuredClone(service), allowed: service };
    expect(isolate({ services }, ['allowed'])).toEqual([expect.stringContaining(word)]);
    expect(JSON.stringify(services.a)).not.toContain(word);
    expect(JSON.stringify(services.allowed)).toContain(word);
  });

  it('is not confused with settings that act only inside the run', () => {
    const a = { privileged: false, cap_add: ['cap_ipc_lock'], pid: 'service:b', volumes: ['/dev/null:/x'] };
    expect(isolate({ services: { a } })).toEqual([]);
  });

  it.each<Service>([{ network_mode: 'service:b' }, { volumes_from: ['b:ro'] }])(
    'is not inherited through %j',
    (a) => {
      expect(() => isolate({ services: { a, b: {} } }, ['b'])).toThrow('--allow-outside b,a');
    },
  );

  it.skipIf(process.platform === 'win32')('is removed if it mounts a socket, even indirectly', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'seaworthy-'));
    const file = join(folder, 'live');
    const server = createServer().listen(file);
    onTestFinished(() => void server.close(() => rmSync(folder, { recursive: true })));
    await once(server, 'listening');
    const a = { volumes: [`${file}:/live:ro`, `${folder}:/all:ro`], secrets: ['live'] };
    const volumes = { bound: { driver_opts: { type: 'tmpfs', o: 'bind', device: folder } } };
    const model = { services: { a }, secrets: { live: { file } }, volumes };
    expect(isolate(model)).toHaveLength(3);
    expect(a).toMatchObject({
      secrets: [],
      volumes: [{ target: '/all' }, { source: '/dev/null', target: '/all/live' }],
    });
    expect(model.volumes).toEqual({ bound: { labels } });
  });
});
