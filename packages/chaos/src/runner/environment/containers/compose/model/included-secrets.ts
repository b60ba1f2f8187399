// `docker compose config` resolves the variables of included files, except in a secret with `environment`. For such a
// secret it prints only the name of the variable, which the rewritten model would then look up in the wrong project.
//
// The runner therefore asks Compose for the value, using generated files that include each other with the same settings
// as the user's files. It then passes the value on in a variable with a new name.
import { writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

import { parse } from 'yaml';

import { readTextFileIfAny } from '../../../../../util/read-text-file.ts';
import type { ComposeCli } from './compose-cli.ts';
import { escapeDollars, unescapeDollars, type ComposeModel } from './compose-model.ts';

/** An entry of `include` in its long form. */
interface Include {
  readonly path: string | readonly string[];
  readonly project_directory?: string;
  readonly env_file?: string | readonly string[];
}

/** Where an included project gets its variables. The paths are absolute. */
interface Scope {
  readonly directory: string;
  readonly envFiles: readonly string[];
}

interface Written extends Pick<ComposeModel, 'secrets'> {
  readonly include?: readonly (string | Include)[] | null;
}

interface Project {
  readonly cli: Pick<ComposeCli, 'run'>;
  readonly files: readonly string[];
  /** Where the files for Compose are put. */
  readonly scratch: string;
}

/** Renames the variables of the secrets that included files define. Returns their values, for the environment of Compose. */
export async function resolveIncludedSecrets(
  { secrets = {} }: ComposeModel,
  project: Project,
): Promise<Record<string, string>> {
  const variables: Record<string, string> = {};
  const pending = new Map(Object.entries(secrets).filter(([, secret]) => secret.environment !== undefined));
  const visit = async (files: readonly string[], scopes: readonly Scope[]): Promise<void> => {
    const directory = scopes.at(-1)?.directory ?? dirname(resolve(files[0] ?? ''));
    for (const file of pending.size === 0 ? [] : files) {
      const { include, secrets: own } = await readWritten(file);
      for (const [name, secret] of pending) {
        if (own?.[name]?.environment === undefined) continue;
        pending.delete(name);
        if (scopes.length === 0) continue;
        const [isSet, value = ''] = await interpolate(
          [`\${${secret.environment}+set}`, `\${${secret.environment}-}`],
          scopes,
          project,
        );
        // A variable that is not set keeps its name, so that Compose reports it as missing under the name that the user
        // knows.
        if (isSet !== 'set') continue;
        secret.environment = `CHAOS_SECRET_${Object.keys(variables).length}`;
        variables[secret.environment] = value;
      }
      for (const entry of include ?? []) {
        const given = typeof entry === 'string' ? { path: entry } : entry;
        const pathsOf = async (written: string | readonly string[] = []): Promise<string[]> =>
          (await interpolate([written].flat(), scopes, project)).map((path) => resolve(directory, path));
        const paths = await pathsOf(given.path);
        const [inner = dirname(paths[0] ?? '')] = await pathsOf(given.project_directory);
        await visit(paths, [...scopes, { directory: inner, envFiles: await pathsOf(given.env_file) }]);
      }
    }
  };
  await visit(project.files, []);
  return variables;
}

/** Empty for a file that is not on this computer, such as one in a Git repository. */
async function readWritten(file: string): Promise<Written> {
  const text = (await readTextFileIfAny(file)) ?? '';
  return (parse(text, { merge: true, logLevel: 'silent', maxAliasCount: -1 }) as Written | null) ?? {};
}

/** Substitutes the variables in `texts` as Compose would in the innermost of the nested projects in `scopes`. */
async function interpolate(
  texts: readonly string[],
  scopes: readonly Scope[],
  { cli, files, scratch }: Project,
): Promise<readonly string[]> {
  if (!texts.some((text) => text.includes('$'))) return texts;
  const fileAt = (depth: number): string => join(scratch, `variables-${depth}.json`);
  for (const [depth, { directory, envFiles }] of scopes.entries()) {
    const entry = {
      path: escapeDollars(fileAt(depth + 1)),
      project_directory: escapeDollars(directory),
      ...(envFiles.length > 0 && { env_file: envFiles.map(escapeDollars) }),
    };
    await writeFile(fileAt(depth), JSON.stringify({ include: [entry] }));
  }
  const services = { texts: { image: 'none', command: texts } };
  await writeFile(fileAt(scopes.length), JSON.stringify({ services }));
  const top = dirname(resolve(files[0] ?? ''));
  const printed = await cli.run([
    '--project-name',
    'variables',
    '--file',
    fileAt(0),
    '--project-directory',
    top,
    'config',
  ]);
  const model = parse(printed, { schema: 'failsafe' }) as { services: typeof services };
  return model.services.texts.command.map(unescapeDollars);
}
