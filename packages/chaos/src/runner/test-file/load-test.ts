import { existsSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { extname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

import { ChaosError, messageOf } from '../../errors.ts';
import { ClientNetwork } from '../clients/network/client-network.ts';
import type { TestDefinition } from './test-definition.ts';

const EXTENSION = extname(import.meta.url);

export function isTestFile(path: string): boolean {
  return /\.[cm]?[jt]s$/.test(path);
}

/**
 * Loads the test that a file exports. This is the default export, or the named export `variant`. The variant
 * `no-failover` refers to the export `noFailover`. Throws `bad_arguments`, or `bad_test` if the file throws.
 */
export async function loadTest(path: string, variant?: string): Promise<TestDefinition> {
  const tests = new Map<string, TestDefinition>();
  for (const [name, value] of Object.entries(await importFile(resolve(path)))) {
    // The file may have its own copy of this package, so a test is recognized by its shape.
    const { definition } = (value ?? {}) as { definition?: TestDefinition };
    if (definition !== undefined) tests.set(dashed(name), definition);
  }
  const test = tests.get(dashed(variant ?? 'default'));
  if (test !== undefined) return test;
  const variants = [...tests.keys()].filter((name) => name !== 'default').join(', ');
  const missing = variant === undefined ? 'no `export default defineTest({ … })`' : `no variant ${variant}`;
  throw new ChaosError(
    'bad_arguments',
    `${path} has ${missing}${variants && `; --variant takes ${variants}`}`,
  );
}

async function importFile(file: string): Promise<Readonly<Record<string, unknown>>> {
  if (!existsSync(file))
    throw new ChaosError('bad_arguments', `cannot read the test ${file}: file not found`);
  providePackage(file);
  // Install the hook before the import, because a driver may keep a reference to `dns.lookup` from the time when it is
  // loaded.
  ClientNetwork.installHook();
  try {
    return (await import(pathToFileURL(file).href)) as Record<string, unknown>;
  } catch (cause) {
    const { name, stack } = (cause ?? {}) as Partial<Error>;
    if (name === 'ChaosError')
      throw new ChaosError('bad_arguments', `${file}: ${messageOf(cause)}`, { cause });
    const why = stack?.replace(/\n +at .*\bnode:.*/g, '') ?? messageOf(cause);
    throw new ChaosError('bad_test', `cannot load ${file}: ${why}`, { cause });
  }
}

/** Lets a test file import this package where it is not installed, as under `npx`. */
function providePackage(file: string): void {
  try {
    createRequire(file).resolve('@seaworthy/chaos/package.json');
  } catch {
    const entryPoints = new Map([
      ['@seaworthy/chaos', new URL(`../../index${EXTENSION}`, import.meta.url).href],
      ['@seaworthy/chaos/runner', new URL(`../index${EXTENSION}`, import.meta.url).href],
    ]);
    registerHooks({
      resolve: (specifier, context, next) => next(entryPoints.get(specifier) ?? specifier, context),
    });
  }
}

function dashed(name: string): string {
  return name.replaceAll(/(?<=.)[A-Z]/g, '-$&').toLowerCase();
}
