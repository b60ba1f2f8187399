import { unknownVariables } from '@seaworthy/client/internal';
import { describe, expect, it } from 'vitest';

import { COMMANDS } from './command-list.ts';
import { configurationHelp } from './configuration-help.ts';
import { fileShape, readConfiguration, type Configuration } from './configuration.ts';
import { configurationSchema } from './schema.ts';

interface Given {
  argv?: string[];
  env?: Record<string, string>;
  hostname?: string;
  files?: Record<string, string | Buffer>;
}

function read({ argv = [], env = {}, hostname = 'host-1', files = {} }: Given = {}) {
  return readConfiguration({
    argv,
    env,
    hostname,
    readFile: (path) => {
      const text = files[path];
      if (text === undefined) throw new Error(`ENOENT: no such file, open '${path}'`);
      return Buffer.from(text);
    },
  });
}

function good(given?: Given): Configuration {
  const result = read(given);
  if (!result.ok) throw new Error(result.mistakes.join('\n'));
  return result.configuration;
}

function mistakes(given: Given): readonly string[] {
  const result = read(given);
  return result.ok ? [] : result.mistakes;
}

describe('readConfiguration', () => {
  it('has a default for everything', () => {
    expect(good()).toMatchObject({
      nodeId: 'host-1',
      clusterId: 'seaworthy',
      members: new Map([['host-1', { host: '127.0.0.1', port: 7500 }]]),
      listenClients: { host: '127.0.0.1', port: 7400 },
      listenPeers: { host: '127.0.0.1', port: 7500 },
      advertiseClients: 'http://127.0.0.1:7400',
      dataDirectory: './data/host-1',
      secret: null,
      heartbeatMs: 100,
      electionTimeoutMs: 500,
      settings: { sessionTtlMs: 900_000 },
      maxLogMemoryBytes: 33_554_432,
      maxQueueDelayMs: 5,
      maxRequestMemoryBytes: 67_108_864,
      sync: 'group',
      segmentBytes: 16_777_216,
      preallocateBytes: 16_777_216,
      // The stored membership decides whether there are peers to repair from.
      repair: null,
      scrubEveryMs: 21_600_000,
      compareEveryMs: 300_000,
      discover: null,
      join: null,
      joinAs: 'voter',
      advertisePeers: { host: '127.0.0.1', port: 7500 },
    });
  });

  it('prefers flags, then the environment, then the file, then the defaults', () => {
    const given = {
      argv: ['--config', 'c.json', '--heartbeat-ms', '11'],
      env: {
        SEAWORTHY_HEARTBEAT_MS: '12',
        SEAWORTHY_KEEP_ENTRIES: '12',
        SEAWORTHY_CLUSTER_ID: '',
        PATH: '/bin',
      },
      files: {
        'c.json': '{"heartbeat-ms":13,"keep-entries":13,"snapshot-every-entries":13,"insecure":true}',
      },
    };
    expect(good(given)).toMatchObject({ heartbeatMs: 11, keepEntries: 12, snapshotEveryEntries: 13 });
    const result = read(given);
    expect(result.ok && result.effective).toMatchObject({
      'heartbeat-ms': { value: '11', from: 'flag --heartbeat-ms' },
      'keep-entries': { value: '12', from: 'environment variable SEAWORTHY_KEEP_ENTRIES' },
      'snapshot-every-entries': { value: 13, from: '"snapshot-every-entries" in c.json' },
      'cluster-id': { value: 'seaworthy', from: 'default' },
    });
  });

  it('reads the storage options, and derives their defaults from other options', () => {
    const cluster = '--cluster=host-1=a:1,n2=b:1';
    expect(good({ argv: [cluster, '--segment-bytes=4096'] })).toMatchObject({
      repair: true,
      segmentBytes: 4096,
      preallocateBytes: 4096,
    });
    expect(
      good({
        argv: [cluster, '--repair=false', '--preallocate-bytes', '0'],
        env: { SEAWORTHY_SYNC: 'each', SEAWORTHY_SCRUB_EVERY_MS: '0' },
        files: { c: '{"max-log-memory-bytes":1048576}' },
      }),
    ).toMatchObject({ repair: false, preallocateBytes: 0, sync: 'each', scrubEveryMs: 0 });
    const files = { c: '{"max-log-memory-bytes":1048576,"repair":false,"sync":"none"}' };
    expect(good({ argv: ['--config=c'], files })).toMatchObject({
      maxLogMemoryBytes: 1_048_576,
      sync: 'none',
    });
  });

  it('ignores the environment variables of the other commands', () => {
    expect(good({ env: { SEAWORTHY_ENDPOINTS: 'one:7400' } }).nodeId).toBe('host-1');
  });

  it('also accepts the name of the configuration file from the environment', () => {
    expect(good({ env: { SEAWORTHY_CONFIG: 'c' }, files: { c: '{"node-id":"n9"}' } }).nodeId).toBe('n9');
  });

  it('reads the member list, and derives the advertised client address from it', () => {
    const cluster = 'n1=one:7500,n2=[::1]:7501';
    const argv = ['--node-id=n1', `--cluster=${cluster}`, '--listen-clients=0.0.0.0:7400', '--insecure'];
    expect(good({ argv })).toMatchObject({
      members: new Map([
        ['n1', { host: 'one', port: 7500 }],
        ['n2', { host: '::1', port: 7501 }],
      ]),
      advertiseClients: 'http://one:7400',
    });
    expect(good({ argv: [...argv, '--advertise-clients', 'https://kv.example:9/'] }).advertiseClients).toBe(
      'https://kv.example:9',
    );
  });

  it('reads the options for joining an existing cluster and for discovery by DNS name', () => {
    expect(good({ argv: ['--join', 'a:7500, [::1]:7501,', '--join-as=learner'] })).toMatchObject({
      join: [
        { host: 'a', port: 7500 },
        { host: '::1', port: 7501 },
      ],
      joinAs: 'learner',
      repair: true,
    });
    expect(good({ argv: ['--wait-to-be-added'] }).join).toEqual([]);
    expect(good({ argv: ['--cluster', 'kv.example', '--expect', '3'] }).discover).toEqual({
      at: { host: 'kv.example', port: 7500 },
      expect: 3,
    });
    expect(good({ argv: ['--cluster=kv:7600', '--expect=5'] }).discover).toMatchObject({
      at: { port: 7600 },
    });
  });

  it('advertises the host name if the listen address is a wildcard', () => {
    const argv = ['--listen-peers=0.0.0.0:7500', '--listen-clients=0.0.0.0:7400', '--insecure'];
    expect(good({ argv: [...argv, '--join=a:7500'] })).toMatchObject({
      advertisePeers: { host: 'host-1', port: 7500 },
      advertiseClients: 'http://host-1:7400',
    });
    expect(good({ argv: [...argv, '--advertise-peers=b:1'] }).advertisePeers).toEqual({ host: 'b', port: 1 });
  });

  it('leaves the history settings at their defaults unless they are set', () => {
    expect(Object.keys(good().settings)).not.toContain('historyBytes');
    const argv = ['--history-ms=60000', '--history-bytes', '0', '--max-store-bytes=1000000'];
    expect(good({ argv }).settings).toMatchObject({
      historyMs: 60_000,
      historyBytes: 0,
      quotaBytes: 1_000_000,
    });
    expect(mistakes({ argv: ['--history-ms=-1'] })).toEqual([expect.stringMatching(/^history-ms: /)]);
  });

  it("opens the line protocol's port on an unsafe address only with --insecure", () => {
    expect(good().listenLines).toBeUndefined();
    const argv = ['--listen-lines=0.0.0.0:7600'];
    expect(mistakes({ argv })).toEqual([expect.stringMatching(/^listen-lines: .*read and change all data/)]);
    expect(good({ argv: [...argv, '--insecure'] }).listenLines).toEqual({ host: '0.0.0.0', port: 7600 });
  });

  it('reads a configuration and a password in marked UTF-16', () => {
    const marked = (text: string): Buffer => Buffer.from(`\uFEFF${text}\r\n`, 'utf16le');
    const files = {
      c: marked('{"data-dir":"données","root-password-file":"p"}'),
      p: marked('geheimes Wörtchen'),
    };
    expect(good({ argv: ['--config=c'], files })).toMatchObject({
      dataDirectory: 'données',
      rootPassword: 'geheimes Wörtchen',
    });
  });

  it('keeps every byte of a secret that is not UTF-8, and ignores the mark and line ending of one that is', () => {
    const secretOf = (s: Buffer): Buffer =>
      Buffer.from(good({ argv: ['--secret-file=s'], files: { s } }).secret ?? '');
    const binary = Buffer.from('a long passphrase: é\n', 'latin1');
    expect(secretOf(binary)).toEqual(binary);
    expect(secretOf(Buffer.from('\uFEFF0123456789abcdef\r\n')).toString()).toBe('0123456789abcdef');
  });

  it.each([
    [[], true],
    [['--strict-access'], true],
    [['--strict-access=false'], false],
    [['--strict-access', 'false'], false],
  ])('reads the strict rules from the flags %j', (flags, strictAccess) => {
    const argv = [...flags, '--root-password-file=p', '--secret-file=p'];
    expect(good({ argv, files: { p: '0123456789abcdef' } }).strictAccess ?? true).toBe(strictAccess);
  });

  it('reads the secret from its file', () => {
    const files = { s: '0123456789abcdef\n', short: 'abc' };
    expect(good({ argv: ['--secret-file', 's', '--listen-peers', '0.0.0.0:1'], files }).secret).toBe(
      '0123456789abcdef',
    );
    expect(mistakes({ argv: ['--secret-file', 'short'], files })).toEqual([
      expect.stringMatching(/^secret-file: expected at least 16 bytes/),
    ]);
    expect(mistakes({ argv: ['--secret-file', 'none'] })).toEqual([
      expect.stringMatching(/^secret-file: .*ENOENT/),
    ]);
  });

  it.each<[string, Given, RegExp]>([
    ['an unknown flag', { argv: ['--nod-id', 'x'] }, /^--nod-id: unknown flag/],
    ['an unknown flag with a value', { argv: ['--nod-id=x'] }, /^--nod-id: unknown flag/],
    ['a switch with a value', { argv: ['--insecure=false'] }, /^--insecure: takes no value/],
    ['a number that is missing', { argv: ['--heartbeat-ms'] }, /^--heartbeat-ms: expected a value after it/],
    ['a word', { argv: ['start'] }, /^"start": expected a flag/],
    ['a flag without its value', { argv: ['--node-id'] }, /^--node-id: expected a value after it/],
    [
      'an unknown name in the file',
      { argv: ['--config=c'], files: { c: '{"nod":1}' } },
      /^"nod" in c: unknown option/,
    ],
    [
      'a file within a file',
      { argv: ['--config=c'], files: { c: '{"config":"d"}' } },
      /^"config" in c: unknown option/,
    ],
    ['a file that is not JSON', { argv: ['--config=c'], files: { c: '{' } }, /^c: expected JSON/],
    ['a file that is a list', { argv: ['--config=c'], files: { c: '[]' } }, /^c: expected a JSON object/],
    ['a file that is not there', { argv: ['--config=c'] }, /^config: cannot read the file.*ENOENT/],
    [
      'a bad name of a node',
      { argv: ['--node-id=a b'] },
      /^node-id: expected 1 to 63.* got "a b" \(flag --node-id\)/,
    ],
    ['a host name that names no node', { hostname: '-x' }, /^node-id: .* got "-x" \(default\)/],
    [
      'an address without a port',
      { argv: ['--listen-clients=localhost'] },
      /^listen-clients: expected host:port/,
    ],
    [
      'a port beyond 65535',
      { argv: ['--listen-peers=127.0.0.1:70000'] },
      /^listen-peers: expected host:port/,
    ],
    ['a cluster that is no list', { argv: ['--cluster=n1'] }, /^cluster: expected ID=host:port/],
    ['a node twice', { argv: ['--cluster=a=h:1,a=h:2'] }, /^cluster: expected ID=host:port/],
    [
      'an address twice',
      { argv: ['--cluster=a=h:1,b=h:1'] },
      /^cluster: expected .*every id and address once/,
    ],
    [
      'a cluster without this node',
      { argv: ['--node-id=x', '--cluster=a=h:1'] },
      /^cluster: this node, x, is missing in the list of members: a/,
    ],
    [
      'a number that is none',
      { env: { SEAWORTHY_HEARTBEAT_MS: 'fast' } },
      /^heartbeat-ms: expected a whole number from 10 to 60000, got "fast" \(environment variable SEAWORTHY_HEARTBEAT_MS\)/,
    ],
    [
      'a fraction',
      { argv: ['--config=c'], files: { c: '{"heartbeat-ms":99.5}' } },
      /^heartbeat-ms: expected a whole number/,
    ],
    ['a number out of bounds', { argv: ['--heartbeat-ms=1'] }, /^heartbeat-ms: expected .* from 10/],
    [
      'an election without patience',
      { argv: ['--election-timeout-ms=150'] },
      /^election-timeout-ms: expected at least twice/,
    ],
    [
      'frames too small for the default sizes of a key and a value',
      { argv: ['--max-frame-bytes=2200000'] },
      /^max-frame-bytes: expected room.*lower --max-key-bytes or --max-value-bytes/,
    ],
    [
      'frames too small for a request',
      { argv: ['--max-frame-bytes=2000'] },
      /^max-frame-bytes: expected room/,
    ],
    [
      'cipher suites that are none',
      { argv: ['--tls-ciphers=TLS_AES_256_GCM_SHA384,DES'] },
      /^tls-ciphers: expected a list of TLS_AES_128.*\(wrong: DES\)/,
    ],
    ['cipher suites without TLS', { argv: ['--tls-ciphers=TLS_AES_256_GCM_SHA384'] }, /requires --tls-dir/],
    ['a level that is none', { argv: ['--log-level=loud'] }, /^log-level: expected one of trace/],
    ['a way to sync that is none', { argv: ['--sync=maybe'] }, /^sync: expected one of group, each, none/],
    [
      'segments that hold nothing',
      { argv: ['--segment-bytes=512'] },
      /^segment-bytes: expected a whole number from 4096/,
    ],
    [
      'a look after more than a timer holds',
      { env: { SEAWORTHY_SCRUB_EVERY_MS: '2147483648' } },
      /^scrub-every-ms: expected a whole number from 0 to 2147483647/,
    ],
    [
      'repair without other nodes',
      { argv: ['--repair', 'true'] },
      /^repair: repairing data requires other nodes in the cluster \(flag --repair\)/,
    ],
    [
      'a name without a number of nodes',
      { argv: ['--cluster=kv.example'] },
      /^cluster: a DNS name requires --expect/,
    ],
    ['a number of nodes without a name', { argv: ['--expect=3'] }, /^expect: --expect requires a DNS name/],
    [
      'a list with a wrong entry, and says which',
      { argv: ['--cluster=a=h:1,b:2,c=h:3', '--node-id=a'] },
      /^cluster: expected ID=host:port.*\(wrong: "b:2"\), got/,
    ],
    [
      'a list with an address twice',
      { argv: ['--cluster=a=h:1,b=h:1', '--node-id=a'] },
      /\(wrong: h:1 twice\)/,
    ],
    [
      'a file in Windows-1252',
      { argv: ['--config=c'], files: { c: Buffer.from('{\n"data-dir":"données"}', 'latin1') } },
      /^config: .* c is not valid UTF-8 in line 2; save it as UTF-8/,
    ],
    ['a flag with replaced bytes', { argv: ['--data-dir=donn\uFFFDes'] }, /^data-dir: .*not UTF-8/],
    [
      'a variable with replaced bytes',
      { env: { SEAWORTHY_DATA_DIR: 'donn\uFFFDes' } },
      /^data-dir: .*not UTF-8/,
    ],
    ['a misspelt flag', { argv: ['--data-dri=x'] }, /^--data-dri: .*did you mean --data-dir\?/],
    [
      'a misspelt name in the file',
      { argv: ['--config=c'], files: { c: '{"dataDir":"x"}' } },
      /did you mean data-dir\?/,
    ],
    ['a way to join that is none', { argv: ['--join=a'] }, /^join: expected host:port,/],
    [
      'a node that waits and asks',
      { argv: ['--join=a:1', '--wait-to-be-added'] },
      /^wait-to-be-added: cannot be combined with --join/,
    ],
    ['neither true nor false', { env: { SEAWORTHY_INSECURE: 'maybe' } }, /^insecure: expected true or false/],
    ['a URL with a password', { argv: ['--trace-url=ftp://u:secret@x'] }, /got "ftp:..…@x"/],
    ['a URL that is none', { argv: ['--advertise-clients=ftp://x'] }, /^advertise-clients: expected a URL/],
    [
      'open to the network',
      { argv: ['--listen-clients=0.0.0.0:1'] },
      /^listen-clients: .*is reachable from other machines.*--insecure/,
    ],
    [
      'peers open to the network',
      { argv: ['--listen-peers=[::]:1'] },
      /^listen-peers: .*is reachable from other machines/,
    ],
  ])('refuses %s', (_name, given, expected) => {
    expect(mistakes(given)).toEqual([expect.stringMatching(expected)]);
  });

  it('reports all mistakes at once', () => {
    const found = mistakes({
      argv: ['--what', '--heartbeat-ms=0', '--cluster=a=h:1', '--node-id=b'],
      env: { SEAWORTHY_ODD: '1', SEAWORTHY_LOG_FORMAT: 'xml' },
    });
    expect(found.map((mistake) => mistake.split(':')[0])).toEqual([
      '--what',
      'environment variable SEAWORTHY_ODD',
      'heartbeat-ms',
      'log-format',
      'cluster',
    ]);
  });

  it('accepts the usual variations in how lists and files are written', () => {
    const list = ' a=http://h:1/ , b = h:2,';
    const { members, join, sync } = good({
      argv: ['--node-id=a', '--config=c', '--cluster', list, '--join', 'https://h:3, h:4,'],
      files: { c: '\uFEFF{"sync":"each"}' },
    });
    expect([...members]).toEqual([
      ['a', { host: 'h', port: 1 }],
      ['b', { host: 'h', port: 2 }],
    ]);
    expect([join, sync]).toEqual([
      [
        { host: 'h', port: 3 },
        { host: 'h', port: 4 },
      ],
      'each',
    ]);
  });

  it('warns about the parts of a URL that it does not use', () => {
    expect(
      read({ argv: ['--advertise-clients=http://x/kv', '--trace-url=http://u:secret@y/otlp'] }),
    ).toMatchObject({
      configuration: { advertiseClients: 'http://x' },
      warnings: [
        'advertise-clients: only the scheme, host and port of the URL are used',
        'trace-url: a user, password or fragment in the URL is ignored',
      ],
    });
    expect(read({ argv: ['--advertise-clients=http://x/', '--trace-url=http://y/otlp?a=1'] })).toMatchObject({
      warnings: [],
    });
  });

  it('refuses a misspelt environment variable, and suggests the correct name', () => {
    expect(mistakes({ env: { SEAWORTHY_NODEID: 'n1' } })).toEqual([
      'environment variable SEAWORTHY_NODEID: unknown option; did you mean SEAWORTHY_NODE_ID?',
    ]);
  });

  it('accepts the variables of a Kubernetes Service and of the client', () => {
    const result = read({ env: { SEAWORTHY_SERVICE_HOST: '127.0.0.1', SEAWORTHY_HISTORY: 'off' } });
    expect(result.ok && result.warnings).toEqual([]);
  });

  it("has only options whose variables the other commands accept: see variables.ts of the client's util", () => {
    const names = Object.keys(fileShape).map(
      (name) => `SEAWORTHY_${name.toUpperCase().replaceAll('-', '_')}`,
    );
    expect(unknownVariables(Object.fromEntries(names.map((name) => [name, '1'])))).toEqual([]);
  });
});

describe('configurationHelp', () => {
  it('has an example that is valid', () => {
    expect(mistakes({ argv: COMMANDS.run.example.split(' ') })).toEqual([]);
  });

  it('names every command on its first screen', () => {
    const screen = configurationHelp().split('\n').slice(0, 20).join('\n');
    for (const name of Object.keys(COMMANDS)) expect(screen).toContain(` ${name} `);
  });

  it('lists every option once', () => {
    const help = configurationHelp();
    for (const name of Object.keys(configurationSchema.shape))
      expect(help.split(`\n  --${name} `), name).toHaveLength(2);
    expect(help).toContain('--config <file>');
    expect(help).toContain('(default: 127.0.0.1:7400)');
  });
});

describe('the allowed hosts', () => {
  it.each(['.example.com', 'kv..example.com', 'kv.example.com:80'])(
    'cannot be %s, which no host would match',
    (name) => {
      expect(mistakes({ argv: ['--allowed-hosts', name] }).join()).toContain(`wrong: "${name}"`);
    },
  );
});

describe('the allowed origins', () => {
  it.each(['app.example.com', 'https://app.example.com/shop', 'https://*.example.com', 'null'])(
    'cannot be %s, which no page would match',
    (origin) => {
      expect(mistakes({ argv: ['--allowed-origins', origin] }).join()).toContain(`wrong: "${origin}"`);
    },
  );
});

describe('the memory of a server', () => {
  const small = ['--memory-bytes', String(512 * 2 ** 20)];

  it('causes a warning if it is too small for the process itself', () => {
    expect(read({ argv: ['--memory-bytes', '2000000'] })).toMatchObject({
      warnings: [expect.stringContaining('raise --memory-bytes')],
    });
  });

  it('lowers the default buffer sizes, but not sizes that were set explicitly', () => {
    expect(good({ argv: [...small, '--max-log-memory-bytes=99000000'] })).toMatchObject({
      maxRequestMemoryBytes: 32 * 2 ** 20,
      maxLogMemoryBytes: 99_000_000,
    });
  });

  it('causes a warning if it is too small for the quota, but the quota still applies', () => {
    expect(read({ argv: small })).toMatchObject({ warnings: [] });
    expect(read({ argv: [...small, '--max-store-bytes=400000000'] })).toMatchObject({
      configuration: { settings: { quotaBytes: 400_000_000 } },
      warnings: [expect.stringContaining('--max-store-bytes allows 400000000 bytes')],
    });
  });
});
