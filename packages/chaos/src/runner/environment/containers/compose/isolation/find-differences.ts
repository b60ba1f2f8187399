// Most fields of a service are passed to Compose unchanged. However, the runner creates networks and volumes itself,
// and removes the fields that it does not know. This file lists the settings that are lost in this way, so that they
// can be shown with the verdict.
import type { Caveat } from '../../../environment.ts';
import type { ComposeModel } from '../model/compose-model.ts';
import { isInMemory } from '../storage/isolate-mounts.ts';
import { howToAllow } from './allow-outside.ts';
import { isKnownField } from './withhold-access.ts';

/**
 * How a run treats each field of a compose file:
 * - `works`: the field acts as it does in Compose, or has no effect on the services.
 * - A list: the listed values work. With any other value, a violation may be a false alarm.
 * - Any other entry: the field is dropped, and the entry says which results become doubtful because of that.
 */
type Fields = Readonly<Record<string, Caveat['doubts'] | 'works' | readonly unknown[]>>;

const working = (...fields: string[]): Fields => Object.fromEntries(fields.map((field) => [field, 'works']));

const TOP_LEVEL = working(
  'version',
  'name',
  'include',
  'services',
  'models',
  'networks',
  'volumes',
  'secrets',
  'configs',
);
const NETWORK: Fields = {
  ...working('name', 'ipam', 'internal', 'attachable', 'labels'),
  driver: ['bridge', 'default'],
  driver_opts: 'nothing',
  enable_ipv4: [true],
  enable_ipv6: [false],
  external: 'nothing',
};
const IPAM: Fields = { config: 'works', driver: ['default'], options: 'nothing' };
const POOL: Fields = { ...working('subnet', 'ip_range', 'gateway'), aux_addresses: 'nothing' };
const VOLUME: Fields = {
  ...working('name', 'labels'),
  driver: ['local'],
  driver_opts: 'nothing',
  external: 'nothing',
};

/** To be called before the model is changed. */
export function findDifferences(model: ComposeModel, allowOutside: readonly string[]): Caveat[] {
  const ofServices = Object.entries(model.services)
    .filter(([name]) => !allowOutside.includes(name))
    .flatMap(([name, service]) =>
      compare(`the service ${name}`, service, working(...Object.keys(service).filter(isKnownField))).map(
        (caveat) => ({
          ...caveat,
          text: `${caveat.text}; ${howToAllow(name)}`,
        }),
      ),
    );
  const ofNetworks = Object.entries(model.networks ?? {}).flatMap(([name, network]) => [
    ...compare(`the network ${name}`, network, NETWORK),
    ...compare(`the ipam of the network ${name}`, network?.ipam, IPAM),
    ...(network?.ipam?.config ?? []).flatMap((pool) =>
      compare(`the ipam of the network ${name}`, pool, POOL),
    ),
  ]);
  const ofVolumes = Object.entries(model.volumes ?? {}).flatMap(([name, volume]) =>
    compare(`the volume ${name}`, volume, { ...VOLUME, ...(isInMemory(volume) && working('driver_opts')) }),
  );
  return [...compare('the project', model, TOP_LEVEL), ...ofServices, ...ofNetworks, ...ofVolumes];
}

/**
 * Removes unknown top-level sections, since a section added by a later version of Compose might start something outside
 * the run.
 */
export function withholdUnknownSections(model: ComposeModel): void {
  for (const field of Object.keys(model)) if (!(field in TOP_LEVEL)) Reflect.deleteProperty(model, field);
}

function compare(subject: string, given: object | null | undefined, fields: Fields): Caveat[] {
  return Object.entries(given ?? {}).flatMap(([field, value]: [string, unknown]): Caveat[] => {
    const rule = fields[field];
    const text = `${subject} runs without its field ${field}`;
    if (rule === 'works' || field.startsWith('x-') || value === null) return [];
    if (typeof rule === 'object') return rule.includes(value) ? [] : [{ text, doubts: 'a violation' }];
    if (value === false) return [];
    return [
      rule === undefined
        ? { text: `${text}, which the runner does not know`, doubts: 'any verdict' }
        : { text, doubts: rule },
    ];
  });
}
