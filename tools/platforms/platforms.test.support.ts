import { fileURLToPath } from 'node:url';

import type { ClientOptions } from '@seaworthy/client';
import type { TestCluster } from '@seaworthy/kv-server/testing';
import * as esbuild from 'esbuild';
import * as vite from 'vite';

/** Imports the compiled client, as a user's program does, and defines the globals `useStore` and `connect`. */
export const PROGRAM = fileURLToPath(new URL('./platform-program.test.support.mjs', import.meta.url));

export const BUNDLERS = ['esbuild', 'Vite'] as const;

/** What `useStore` returns for a cluster of three. */
export const EXPECTED = {
  text: 'välue',
  watched: 'välue',
  isLargeIntact: true,
  held: [true, false],
  members: 3,
  otherPrefix: 'permission_denied',
  users: 'permission_denied',
  wrongToken: 'unauthenticated',
};

/**
 * The options of a client that has permissions only on `app/`, and timeouts that are long enough for a busy machine.
 */
export async function appOptions(cluster: TestCluster): Promise<ClientOptions> {
  const { token } = await cluster.createUser('app', [{ prefix: 'app/', access: 'readwrite' }]);
  return { endpoints: cluster.endpoints, token, timeoutMs: 60_000, attemptTimeoutMs: 20_000 };
}

/** Bundles {@link PROGRAM} with no more settings than platform and format. */
export async function bundle(
  bundler: (typeof BUNDLERS)[number],
  platform: 'node' | 'browser',
  format: 'esm' | 'cjs' = 'esm',
): Promise<string> {
  if (bundler === 'esbuild') {
    const built = await esbuild.build({
      entryPoints: [PROGRAM],
      bundle: true,
      platform,
      format,
      write: false,
    });
    return built.outputFiles[0]!.text;
  }
  const built = await vite.build({
    configFile: false,
    logLevel: 'warn',
    ssr: { noExternal: true },
    build: {
      ssr: platform === 'node',
      write: false,
      rolldownOptions: { input: PROGRAM, output: { format } },
    },
  });
  return (built as vite.Rolldown.RolldownOutput).output[0].code;
}
