import { codeSpans, ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { HISTORY_FORMATS } from './history/format.ts';
import * as library from './index.ts';
import { builtInModels, type BuiltInModel } from './models/built-in.ts';

/** Returns the operations that a model accepts, taken from the list in its error about an unknown operation. */
function operationsOf(model: BuiltInModel): string[] {
  try {
    library.readHistory([{ process: 0, type: 'invoke', f: 'unheard-of', key: 'k' }], model);
  } catch (error) {
    if (error instanceof library.HistoryError) return error.expected.replace(/.*one of /, '').split(', ');
  }
  throw new Error(`the model ${model.name} did not refuse an unknown operation`);
}

describe('the manual', () => {
  const models = ManualPage.read('reference/checker.md#models-of-the-checker');

  it('lists the input formats', () => {
    const formats = ManualPage.read('reference/checker.md#input-formats-of-the-checker').section('Formats');
    expect(formats.names()).toEqual([...HISTORY_FORMATS].sort());
  });

  it('lists the models', () => {
    expect(models.section('Built-in models').names()).toEqual([...builtInModels.keys()].sort());
  });

  it.each([...builtInModels])('gives the export and the operations of %s', (name, model) => {
    const rows = models.section('Built-in models').rows();
    const [, exported = '', operations = ''] = rows.find(([first]) => first === `\`${name}\``) ?? [];
    expect(Reflect.get(library, codeSpans(exported).join())).toBe(model);
    expect(codeSpans(operations).sort()).toEqual(operationsOf(model).sort());
  });

  it('lists the models that have a fast path', () => {
    const fast = [...builtInModels.values()].filter(({ fastPaths = [] }) => fastPaths.length > 0);
    expect(models.section('Fast paths').names()).toEqual(fast.map(({ name }) => name).sort());
  });
});
