import type { Fault } from '../../interface/fault.ts';
import { withRecipe } from '../../interface/recipes.ts';
import { damageFault, type DamageOptions } from './damage-fault.ts';

/** While a node is down, one bit flips in one of its files. Throws `bad_arguments` for invalid options. */
export function bitFlip(options: DamageOptions = {}): Fault {
  const fault = damageFault(
    {
      name: 'bit-flip',
      colour: '#b0458a',
      result: 'a flipped bit',
      plan: (context) => ({
        target: context.target(0.5),
        file: context.random.fraction(),
        damage: { kind: 'flip', at: context.random.fraction(), bit: context.random.below(8) },
      }),
      describe: (path, { offset }) => `a bit of byte ${offset} of ${path} was flipped`,
    },
    options,
  );
  return withRecipe({ factory: 'bitFlip', options }, fault);
}
