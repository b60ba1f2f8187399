// A fault consists of functions, so it cannot be sent to another process. A recipe describes the call of `faults` that
// created the fault, and can be sent instead.
export interface Recipe {
  /** The name of the function in `faults`. */
  readonly factory: string;
  readonly options: object;
}

const recipes = new WeakMap<object, Recipe>();

export function withRecipe<Made extends object>(recipe: Recipe, fault: Made): Made {
  recipes.set(fault, recipe);
  return fault;
}

/** Undefined for a fault that no function of `faults` has made. */
export function recipeOf(fault: object): Recipe | undefined {
  return recipes.get(fault);
}
