import { ArgumentError } from '../errors.ts';
import { builtInModels } from '../models/built-in.ts';
import type { Value } from '../values/cell.ts';
import { mayStartAnywhere, startingAt } from '../models/register/starting-at.ts';
import type { Model } from '../model.ts';

/**
 * Identifies a model in a way that another thread can resolve, since functions cannot be sent to a thread. A built-in
 * model is identified by its name, and any other model by the module that exports it.
 */
export type ModelReference =
  | string
  | {
      /** The URL of the module. */
      readonly module: string | URL;
      /** The name of the export. Default: `default`. */
      readonly export?: string;
    }
  | StartingModel;

/** A built-in model of registers or keys, with an initial value. */
export interface StartingModel {
  readonly name: string;
  readonly initial: Value;
}

/** A reference that can be sent to another thread. */
export type PortableReference = string | { readonly module: string; readonly export: string } | StartingModel;

export function toPortable(reference: ModelReference): PortableReference {
  if (typeof reference === 'string' || 'initial' in reference) return reference;
  return { module: String(reference.module), export: reference.export ?? 'default' };
}

/** @throws {ArgumentError} when there is no such model. */
export async function importModel(reference: ModelReference): Promise<Model<unknown, unknown, unknown>> {
  const portable = toPortable(reference);
  if (typeof portable !== 'string' && 'initial' in portable) {
    const started = builtInModels.get(portable.name);
    if (started !== undefined && mayStartAnywhere(started)) return startingAt(started, portable.initial);
    throw new ArgumentError(
      `expected a model of registers, since only those take an initial value, found ${portable.name}`,
    );
  }
  const model = typeof portable === 'string' ? builtInModels.get(portable) : await importFrom(portable);
  if (isModel(model)) return model;
  if (typeof portable === 'string') {
    const known = [...builtInModels.keys()].join(', ');
    throw new ArgumentError(`expected the name of a model to be one of ${known}, found ${portable}`);
  }
  const expected = 'to be a model: an object with name, init and step';
  throw new ArgumentError(`expected the export ${portable.export} of ${portable.module} ${expected}`);
}

async function importFrom(reference: { readonly module: string; readonly export: string }): Promise<unknown> {
  try {
    const module = (await import(reference.module)) as Readonly<Record<string, unknown>>;
    return module[reference.export];
  } catch (cause) {
    throw new ArgumentError(
      `cannot import ${reference.module}: ${cause instanceof Error ? cause.message : String(cause)}`,
    );
  }
}

function isModel(value: unknown): value is Model<unknown, unknown, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  const { name, init, step } = value as Partial<Record<string, unknown>>;
  return typeof name === 'string' && typeof init === 'function' && typeof step === 'function';
}
