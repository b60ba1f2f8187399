import type { Environment } from './environment.ts';

type MethodsOf<Owner, Path extends string> = {
  [
    Key in keyof Owner & string as NonNullable<Owner[Key]> extends (...args: never[]) => unknown
      ? `${Path}.${Key}`
      : never
  ]: NonNullable<Owner[Key]>;
};

type MethodsOfPart<Part extends keyof Environment> = MethodsOf<
  NonNullable<Environment[Part]>,
  `environment.${Part}`
>;

/** The methods of an environment and of its parts, by names such as `environment.disks.fill`. */
type Methods = MethodsOf<Environment, 'environment'> &
  MethodsOfPart<'pool'> &
  MethodsOfPart<'traffic'> &
  MethodsOfPart<'linkRules'> &
  MethodsOfPart<'disks'> &
  MethodsOfPart<'cpu'> &
  MethodsOfPart<'monotonic'> &
  MethodsOf<Environment['system'], 'system'> &
  MethodsOf<NonNullable<Environment['system']['members']>, 'system.members'>;

export type MethodName = keyof Methods;

/** Each interceptor runs in place of its method, and invokes the real method through `call`. */
export type Interceptors = {
  readonly [Name in MethodName]?: NonNullable<Methods[Name]> extends (...args: infer Args) => infer Result
    ? (call: () => Result, ...args: Args) => Result
    : never;
};

/** An interceptor for all methods, including those that a test has added to its own environment. */
type GeneralInterceptor = (name: string, call: () => unknown, args: readonly unknown[]) => unknown;

const PARTS = new Set(['system', 'pool', 'members', 'traffic', 'linkRules', 'disks', 'cpu', 'monotonic']);

const wrappers = new WeakMap<Environment, EnvironmentWrapper>();

/**
 * The single Proxy object around the environment of a run. It can add properties and methods, and passes every call
 * through the interceptors.
 */
export class EnvironmentWrapper {
  readonly environment: Environment;
  readonly #members: Partial<Environment> = {};
  /** The innermost first. */
  readonly #interceptors = new Set<GeneralInterceptor>();

  private constructor(inner: Environment) {
    this.environment = this.#wrap(inner, 'environment', this.#members);
    wrappers.set(this.environment, this);
  }

  /** The wrapper to which `environment` belongs, or else a new one around it. */
  static of(environment: Environment): EnvironmentWrapper {
    return wrappers.get(environment) ?? new EnvironmentWrapper(environment);
  }

  /** Adds or replaces properties and methods. Getters are copied as getters, and not evaluated. */
  extend(members: Partial<Environment>): Environment {
    Object.defineProperties(this.#members, Object.getOwnPropertyDescriptors(members));
    return this.environment;
  }

  /** Returns the function that removes the interceptors again. */
  intercept(interceptors: Interceptors): () => void {
    const byName = interceptors as Partial<Record<string, (...args: unknown[]) => unknown>>;
    return this.interceptAll((name, call, args) =>
      byName[name] === undefined ? call() : byName[name](call, ...args),
    );
  }

  interceptAll(interceptor: GeneralInterceptor): () => void {
    this.#interceptors.add(interceptor);
    return () => void this.#interceptors.delete(interceptor);
  }

  #wrap<Owner extends object>(owner: Owner, path: string, members: object = {}): Owner {
    // The target is a copy, because a proxy of a frozen object must return exactly that object's properties.
    const copy = Object.setPrototypeOf({ ...owner }, Object.getPrototypeOf(owner) as object) as Owner;
    return new Proxy(copy, {
      get: (_, key): unknown => {
        const value: unknown = Reflect.get(Object.hasOwn(members, key) ? members : owner, key);
        if (typeof key !== 'string' || key === 'constructor') return value;
        if (typeof value === 'function')
          return (...args: unknown[]) =>
            this.#call(`${path}.${key}`, () => Reflect.apply(value, owner, args), args);
        if (!PARTS.has(key) || typeof value !== 'object' || value === null) return value;
        return this.#wrap(value, key === 'system' ? key : `${path}.${key}`);
      },
      set: (_, key, value) => Reflect.set(owner, key, value),
    });
  }

  #call(name: string, method: () => unknown, args: readonly unknown[]): unknown {
    return [...this.#interceptors].reduce<() => unknown>(
      (call, around) => () => around(name, call, args),
      method,
    )();
  }
}
