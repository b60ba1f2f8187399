import type { Model } from '../model.ts';

/** Describes an operation with the model's `describe`, or as JSON if the model has none. */
export function describeOperation<S, I, O>(
  model: Model<S, I, O>,
  { input, output }: { readonly input: I; readonly output: O | undefined },
): string {
  if (model.describe !== undefined) return model.describe(input, output);
  return output === undefined ? toJson(input) : `${toJson(input)} -> ${toJson(output)}`;
}

/** Describes a state with the model's `describeState`, or as JSON or plain text if the model has none. */
export function describeState<S, I, O>(model: Model<S, I, O>, state: S): string {
  if (model.describeState !== undefined) return model.describeState(state);
  return typeof state === 'object' && state !== null ? toJson(state) : String(state);
}

function toJson(value: unknown): string {
  const json = JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? `${part}n` : part));
  return json ?? String(value);
}
