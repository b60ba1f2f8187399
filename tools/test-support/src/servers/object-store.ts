// Real servers of the S3 protocol. Each listens only on the loopback interface, contacts no other host, and refuses
// requests that are not signed with its credentials.
import { execFile, spawnSync, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { freePort, freePorts } from '../free-ports.ts';
import { until } from '../until.ts';
import { loopback } from './cluster.ts';
import { isRunning, spawnProgram, stop } from './processes.ts';

export type ObjectStoreKind = 'minio' | 'seaweedfs';

export interface ObjectStore extends AsyncDisposable {
  /** A bucket that is empty at first. */
  readonly bucket: string;
  /** The URL of the S3 API, as `http://127.0.0.1:PORT`. */
  readonly endpoint: string;
  readonly port: number;
  /** The id of the process that was started last. */
  readonly pid: number | undefined;
  /** The variables that point a client of S3 at this store, and keep it from looking for a metadata service. */
  readonly env: {
    readonly AWS_ENDPOINT_URL: string;
    readonly AWS_REGION: string;
    readonly AWS_ACCESS_KEY_ID: string;
    readonly AWS_SECRET_ACCESS_KEY: string;
    readonly AWS_EC2_METADATA_DISABLED: 'true';
  };
  /** Ends the process with `SIGKILL`, and keeps its data. */
  readonly kill: () => Promise<void>;
  /**
   * Starts a killed store again with the same port and data, and waits until the bucket takes writes. MinIO needs under
   * a second. SeaweedFS needs about 17 seconds, because a restarted master holds writes back while its volumes report.
   */
  readonly start: () => Promise<void>;
  /** Ends the process, and removes its data. */
  readonly stop: () => Promise<void>;
}

type Variables = ObjectStore['env'];

interface Launch {
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The files that the program creates outside its directory, and leaves behind when it is killed. */
  readonly leftovers?: readonly string[];
}

const BUCKET = 'seaworthy';
const START_TIMEOUT_MS = 60_000;
/** How much of the end of a store's log an error shows. */
const LOG_TAIL_CHARS = 4000;

const KINDS = {
  minio: { program: 'minio', prepare: prepareMinio },
  seaweedfs: { program: 'weed', prepare: prepareSeaweedfs },
};

/** Whether the programs that {@link startObjectStore} needs are installed. */
export function hasObjectStore(kind: ObjectStoreKind): boolean {
  return [KINDS[kind].program, 'curl'].every(
    (program) => spawnSync('sh', ['-c', 'command -v "$0"', program]).status === 0,
  );
}

/** Starts a store in a new directory within `parent`, and waits until its bucket takes writes. */
export async function startObjectStore(kind: ObjectStoreKind, parent = tmpdir()): Promise<ObjectStore> {
  if (!hasObjectStore(kind)) throw new Error(`${KINDS[kind].program} or curl is not installed`);
  const { program, prepare } = KINDS[kind];
  const port = await freePort();
  const env: Variables = {
    AWS_ENDPOINT_URL: `http://${loopback(port)}`,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: 'seaworthy-test',
    AWS_SECRET_ACCESS_KEY: randomUUID(),
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const directory = await mkdtemp(join(parent, `seaworthy-${kind}-`));
  await mkdir(join(directory, 'data'));
  const launch = await prepare(directory, port, env);
  let child: ChildProcess | undefined;

  const store: ObjectStore = {
    bucket: BUCKET,
    endpoint: env.AWS_ENDPOINT_URL,
    port,
    get pid() {
      return child?.pid;
    },
    env,
    kill: () => stop(child ? [child] : []),
    async start() {
      if (child && isRunning(child)) throw new Error(`${program} is already running`);
      child = spawnProgram(program, launch.args, {
        stdio: ['ignore', 'pipe', 'pipe'],
        // Both programs read credentials and settings from the environment and the home directory, so they inherit neither.
        env: { PATH: process.env['PATH'], HOME: directory, TMPDIR: directory, ...launch.env },
      });
      await untilWritable(child, env);
    },
    async stop() {
      await store.kill();
      for (const path of [directory, ...(launch.leftovers ?? [])])
        await rm(path, { recursive: true, force: true });
    },
    [Symbol.asyncDispose]: () => store.stop(),
  };
  try {
    await store.start();
    return store;
  } catch (error) {
    await store.stop();
    throw error;
  }
}

async function prepareMinio(directory: string, port: number, env: Variables): Promise<Launch> {
  return {
    args: [
      ...['server', join(directory, 'data'), '--quiet'],
      ...['--address', loopback(port), '--console-address', loopback(await freePort())],
    ],
    env: {
      MINIO_ROOT_USER: env.AWS_ACCESS_KEY_ID,
      MINIO_ROOT_PASSWORD: env.AWS_SECRET_ACCESS_KEY,
      MINIO_UPDATE: 'off',
      MINIO_CALLHOME_ENABLE: 'off',
      MINIO_BROWSER: 'off',
    },
  };
}

async function prepareSeaweedfs(directory: string, port: number, env: Variables): Promise<Launch> {
  const identities = join(directory, 'identities.json');
  const credentials = [{ accessKey: env.AWS_ACCESS_KEY_ID, secretKey: env.AWS_SECRET_ACCESS_KEY }];
  const actions = ['Admin', 'Read', 'Write', 'List', 'Tagging'];
  await writeFile(identities, JSON.stringify({ identities: [{ name: 'test', credentials, actions }] }));
  // Without its own flag, each gRPC port would be 10,000 above the HTTP port, where it may not be free.
  const parts = ['master', 'volume', 'filer', 's3'];
  const [httpPorts, grpcPorts] = [[...(await freePorts(3)), port], await freePorts(4)];
  return {
    leftovers: parts.map((part, at) => `/tmp/seaweedfs-${part}-grpc-${grpcPorts[at]}.sock`),
    args: [
      ...['server', `-dir=${join(directory, 'data')}`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1'],
      ...['-s3', `-s3.config=${identities}`, '-s3.port.iceberg=0'],
      ...parts.flatMap((part, at) => [
        `-${part}.port=${httpPorts[at]}`,
        `-${part}.port.grpc=${grpcPorts[at]}`,
      ]),
      ...['filer', 's3'].map((part) => `-${part}.localSocket=${join(directory, `${part}.sock`)}`),
      // A master without peers leads at once, without an election.
      ...['-master.peers=none', '-master.telemetry=false'],
      // A bucket takes seven volumes at once, and by default the server has room for only eight.
      ...['-volume.max=100', '-master.volumeSizeLimitMB=1024', '-volume.minFreeSpace=100MiB'],
    ],
  };
}

/** Creates the bucket if it is missing, and waits until an object can be written and deleted. */
async function untilWritable(child: ChildProcess, env: Variables): Promise<void> {
  let log = '';
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (chunk: Buffer) => (log = (log + chunk.toString()).slice(-LOG_TAIL_CHARS)));
  const isOver = async (): Promise<boolean> => {
    if (!isRunning(child)) return true;
    await request(env, BUCKET, '--head').catch(() => request(env, BUCKET, '--request', 'PUT'));
    // SeaweedFS stores an empty object without a volume, so only one with contents shows that the volumes work.
    await request(env, `${BUCKET}/.probe`, '--request', 'PUT', '--data-binary', 'probe');
    await request(env, `${BUCKET}/.probe`, '--request', 'DELETE');
    return true;
  };
  await until(`${child.spawnfile} to take writes`, isOver, {
    retryOnError: true,
    intervalMs: 100,
    timeoutMs: START_TIMEOUT_MS,
    details: () => log,
  });
  if (!isRunning(child)) throw new Error(`${child.spawnfile} has exited during its start:\n${log}`);
}

/** Sends a signed request, and rejects unless it succeeds. */
async function request(env: Variables, path: string, ...flags: string[]): Promise<void> {
  await promisify(execFile)('curl', [
    ...['--disable', '--silent', '--show-error', '--fail', '--noproxy', '*', '--max-time', '10'],
    ...['--aws-sigv4', `aws:amz:${env.AWS_REGION}:s3`],
    ...['--user', `${env.AWS_ACCESS_KEY_ID}:${env.AWS_SECRET_ACCESS_KEY}`],
    // S3 requires the first header, which curl 7 does not add. Without the second, curl declares the body a form.
    ...['--header', 'x-amz-content-sha256: UNSIGNED-PAYLOAD'],
    ...['--header', 'content-type: application/octet-stream'],
    ...flags,
    `${env.AWS_ENDPOINT_URL}/${path}`,
  ]);
}
