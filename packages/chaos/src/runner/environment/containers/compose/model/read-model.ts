import { parseDocument, visit } from 'yaml';

import { ChaosError, messageOf } from '../../../../../errors.ts';
import { readTextFile } from '../../../../../util/read-text-file.ts';
import type { ComposeCli } from './compose-cli.ts';
import { dependenciesOf, type ComposeModel, type Service } from './compose-model.ts';

/** The errors with which older versions of Compose reject `include`. */
const NO_INCLUDE = /'include'.* do(es)? not match|services? 'include' must|property include is not allowed/i;

/**
 * Reads the model of the services that `docker compose up` would start, together with the nodes. Throws if a file is
 * missing or invalid, or if a node is not among the services.
 */
export async function readModel(
  cli: Pick<ComposeCli, 'run'>,
  files: readonly string[],
  nodes: readonly string[],
): Promise<ComposeModel> {
  for (const file of files) {
    await readTextFile(file).catch((cause: unknown) => {
      const text = `the compose file ${file} cannot be read: ${messageOf(cause)}`;
      throw new ChaosError('unreadable_file', text, { cause });
    });
  }
  const read = async (flags: readonly string[]): Promise<ComposeModel> => {
    try {
      const text = await cli.run([...files.flatMap((file) => ['--file', file]), ...flags, 'config']);
      return { services: {}, ...parseModel(text) };
    } catch (cause) {
      if (NO_INCLUDE.test(messageOf(cause))) {
        const advice = `the compose file ${files.join(', ')} uses include, which needs Compose 2.20 or later; install a newer \`docker compose\``;
        throw new ChaosError('environment_unavailable', advice, { cause });
      }
      const text = `the compose file ${files.join(', ')} is invalid: ${messageOf(cause)}`;
      throw new ChaosError('bad_arguments', text, { cause });
    }
  };
  const lackedBy = ({ services }: ComposeModel): string[] =>
    nodes.filter((node) => !Object.hasOwn(services, node));
  let model = await read([]);
  // Version 2 prints only the services of active profiles; version 1 prints all.
  const active = model.name === undefined ? [] : Object.keys(model.services);
  if (model.name !== undefined && lackedBy(model).length > 0) model = await read(['--profile', '*']);
  if (lackedBy(model).length > 0) {
    const [lacked, found] = [lackedBy(model), Object.keys(model.services)].map((names) => names.join(', '));
    const text = `${files.join(', ')} has no service ${lacked}; the nodes must be among its services: ${found || 'none'}`;
    throw new ChaosError('bad_arguments', text);
  }
  return { ...model, services: selectServices(model.services, [...nodes, ...active]) };
}

/**
 * Parses the model, and keeps a number as text if converting it would change its spelling. Compose version 1 prints
 * YAML 1.1, where `089` and `12e3` are strings without quotes. A long number would also lose digits.
 */
function parseModel(text: string): Partial<ComposeModel> {
  const document = parseDocument(text);
  if (document.errors[0] !== undefined) throw document.errors[0];
  visit(document, {
    Scalar: (_, scalar) => {
      if (typeof scalar.value === 'number' && JSON.stringify(scalar.value) !== scalar.source)
        scalar.value = scalar.source;
    },
  });
  return document.toJS({ maxAliasCount: -1 }) as Partial<ComposeModel>;
}

/**
 * Selects the `wanted` services, the services that have no profile or an active profile, and all of their required
 * dependencies.
 */
function selectServices(
  services: Readonly<Record<string, Service>>,
  wanted: readonly string[],
): Record<string, Service> {
  const activeProfiles = (process.env['COMPOSE_PROFILES'] ?? '').split(',');
  const names = new Set(wanted);
  for (const [name, { profiles = [] }] of Object.entries(services)) {
    if (profiles.length === 0 || profiles.some((profile) => activeProfiles.includes(profile)))
      names.add(name);
  }
  // Iterating a set also visits what is added meanwhile.
  for (const name of names)
    for (const [other, { required = true }] of Object.entries(dependenciesOf(services[name])))
      if (required) names.add(other);
  const selected = <Value>(all: Readonly<Record<string, Value>>): Record<string, Value> =>
    Object.fromEntries(Object.entries(all).filter(([name]) => names.has(name)));
  for (const service of Object.values(services)) service.depends_on &&= selected(dependenciesOf(service));
  return selected(services);
}
