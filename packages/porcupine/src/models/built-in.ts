import type { HistoryCodec } from '../history/history.ts';
import type { Model } from '../model.ts';
import { casRegister } from './register/cas-register.ts';
import { counter } from './counter/model.ts';
import { kv } from './register/kv.ts';
import { listAppend } from './list-append/model.ts';
import { mutex } from './mutex/model.ts';
import { queue } from './queue/model.ts';
import { register } from './register/register.ts';
import { set } from './set/model.ts';
import { stack } from './stack/model.ts';

/**
 * A model with hidden type parameters. This is safe because the model checks only operations that its own codec has
 * read.
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type BuiltInModel = Model<any, any, any> & HistoryCodec<any, any>;

/** The models of this package, by name. */
export const builtInModels: ReadonlyMap<string, BuiltInModel> = new Map(
  [kv, register, casRegister, counter, set, queue, stack, mutex, listAppend].map(
    (model: BuiltInModel) => [model.name, model] as const,
  ),
);
