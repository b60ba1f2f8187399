import type { Fault } from '../../interface/fault.ts';
import { withRecipe } from '../../interface/recipes.ts';
import { damageFault, type DamageOptions } from './damage-fault.ts';

/** While a node is down, one of its files loses up to 64 KiB of data at its end. Throws `bad_arguments` for invalid options. */
export function truncate(options: DamageOptions = {}): Fault {
  const fault = damageFault(
    {
      name: 'truncate',
      colour: '#8a2f63',
      result: 'a truncated file',
      plan: (context) => ({
        target: context.target(0.5),
        file: context.random.fraction(),
        damage: { kind: 'truncate', at: context.random.fraction() },
      }),
      describe: (path, { offset, bytes }) => `${path} was cut at byte ${offset}, and lost ${bytes} bytes`,
    },
    options,
  );
  return withRecipe({ factory: 'truncate', options }, fault);
}
