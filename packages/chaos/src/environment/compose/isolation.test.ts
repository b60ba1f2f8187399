import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import {
  escapeDollars,
  unescapeDollars,
  type ComposeModel,
  type Mount,
  type Service,
} from './compose-model.ts';
import { isolateMounts } from './isolate-mounts.ts';
import { isolateServices } from './isolate-services.ts';
import { servicePorts } from './service-ports.ts';

const labels = { run: '1' };

describe('the services of a compose file', () => {
  it('lose their container names and published ports, but are still found by those names', () => {
    const model: ComposeModel = { name: 'own', services: { a: { container_name: 'db', ports: ['80:80'] } } };
    isolateServices(model, ['a'], labels);
    const networks = { default: { aliases: ['db'] } };
    expect(model).toEqual({ services: { a: { networks, labels, logging: { driver: 'json-file' } } } });
  });

  it.each<[Service, RegExp]>([
    [{ network_mode: 'host' }, /network_mode: host/],
    [{ network_mode: 'service:b' }, /an address for each node/],
    [{ volumes_from: ['container:live:rw'] }, /outside the project \(volumes_from\)/],
    [{ deploy: { replicas: 3 } }, /has 3 replicas/],
  ])('are refused with %j', (a, message) => {
    expect(() => isolateServices({ services: { a } }, ['a'], labels)).toThrow(message);
  });

  it('have the clients’ port from the option, the file or the image', () => {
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
  it('lead to no data that was there before, and can change none of it', () => {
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
    const options = { labels, projectFolder: folder, scratch: folder, imageVolumes: () => ['/opt/pg'] };
    expect(isolateMounts(model, options)).toEqual([
      'these mounts start empty: volume own, volume nfs, ./data, ./one, ./none',
      'these mounts are read-only: ./init',
      'these mounts are copies: ./db.conf',
    ]);
    const mounts = model.services['a']?.volumes as Mount[];
    expect(mounts.map(({ type, read_only }) => `${type}${read_only ? ' ro' : ''}`).join()).toBe(
      'volume,volume,volume,bind ro,bind,bind ro,volume',
    );
    expect(mounts[4]?.source).not.toBe(at('db.conf'));
    expect(readFileSync(unescapeDollars(mounts[4]?.source ?? ''), 'utf8')).toBe('old');
    expect(Object.values(model.volumes ?? {})).toEqual(Array(5).fill({ labels }));
  });

  it('keep settings that are named like data, and share an empty folder between its writer and its readers', () => {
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
    isolateMounts(model, { labels, projectFolder: folder, scratch: folder, imageVolumes: () => [] });
    const [written] = model.services['setup']?.volumes as Mount[];
    expect(model.services['a']?.volumes).toMatchObject([
      { type: 'volume', source: written?.source, read_only: true },
      { type: 'bind', source: db, read_only: true },
      { type: 'bind', source: db, read_only: true },
    ]);
  });
});
