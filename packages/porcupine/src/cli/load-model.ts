import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { builtInModels } from '../models/built-in.ts';
import type { BuiltInModel } from '../models/built-in.ts';
import { mayStartAnywhere, parseValue, startingAt } from '../models/register/starting-at.ts';
import { importModel } from '../parallel/import-model.ts';
import type { ModelReference } from '../parallel/import-model.ts';
import { parseCommand, UsageError } from './command.ts';

/** A model, and how to find it from another thread. */
export interface LoadedModel {
  readonly model: BuiltInModel;
  readonly reference: ModelReference;
}

/**
 * Loads a built-in model by its name, or a user's model by the path of its module.
 *
 * @param initial the initial value of the registers, as the user typed it.
 * @throws {UsageError} if there is no such model, or if it cannot read histories.
 */
export async function loadModel(name: string, initial?: string): Promise<LoadedModel> {
  const loaded = await load(name);
  if (initial === undefined) return loaded;
  if (!mayStartAnywhere(loaded.model) || loaded.reference !== name)
    throw new UsageError(
      `--initial applies only to the built-in models of registers and keys, not to ${name}`,
    );
  const value = parseValue(initial);
  return { model: startingAt(loaded.model, value), reference: { name, initial: value } };
}

/** Whether the arguments are valid and name a model by its path. */
export function namesModule(args: readonly string[]): boolean {
  try {
    const command = parseCommand(args);
    return (
      typeof command !== 'string' && command.transactions === undefined && !builtInModels.has(command.model)
    );
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

async function load(name: string): Promise<LoadedModel> {
  const builtIn = builtInModels.get(name);
  if (builtIn !== undefined) return { model: builtIn, reference: name };
  const url = name.startsWith('file:') ? name : pathToFileURL(resolve(name)).href;
  const reference = { module: url };
  try {
    const model = await importModel(reference);
    if (isCodec(model)) return { model, reference };
  } catch (error) {
    throw new UsageError(`cannot load the model ${name}: ${(error as Error).message}`, { cause: error });
  }
  throw new UsageError(`the model ${name} needs readInput and readOutput to read histories`);
}

function isCodec(model: object): model is BuiltInModel {
  return ['readInput', 'readOutput'].every((name) => typeof Reflect.get(model, name) === 'function');
}
