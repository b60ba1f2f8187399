import { SeaworthyError } from '../../errors.ts';
import type { Endpoint } from '../../system/endpoint.ts';

/**
 * Typed access to a JSON object from a server. Reading a missing or mistyped field throws a
 * `protocol` error.
 */
export class JsonFields {
  readonly #endpoint: Endpoint;
  readonly #name: string;
  readonly #values: Readonly<Record<string, unknown>>;

  /** `name` describes the object in error messages, such as `the status`. */
  constructor(endpoint: Endpoint, name: string, value: unknown) {
    this.#endpoint = endpoint;
    this.#name = name;
    this.#values = (typeof value === 'object' && value !== null ? value : {}) as Record<string, unknown>;
  }

  text(field: string): string {
    const value = this.#values[field];
    if (typeof value !== 'string') throw this.#fault(`a string as ${field}`);
    return value;
  }

  has(field: string): boolean {
    return this.#values[field] !== undefined;
  }

  texts(field: string): string[] {
    const value = this.#values[field];
    if (!Array.isArray(value) || value.some((each) => typeof each !== 'string'))
      throw this.#fault(`a list of strings as ${field}`);
    return value as string[];
  }

  textOrNull(field: string): string | null {
    return this.#values[field] === null ? null : this.text(field);
  }

  whole(field: string): number {
    const value = this.#values[field];
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0)
      throw this.#fault(`a whole number as ${field}`);
    return value;
  }

  wholeOrNull(field: string): number | null {
    return this.#values[field] === null ? null : this.whole(field);
  }

  flag(field: string): boolean {
    const value = this.#values[field];
    if (typeof value !== 'boolean') throw this.#fault(`true or false as ${field}`);
    return value;
  }

  oneOf<Choice extends string>(field: string, choices: readonly Choice[]): Choice {
    const choice = choices.find((each) => each === this.#values[field]);
    if (choice === undefined) throw this.#fault(`one of ${choices.join(', ')} as ${field}`);
    return choice;
  }

  /** A nested object, called `name` in error messages. */
  object(field: string, name: string): JsonFields {
    return new JsonFields(this.#endpoint, name, this.#values[field]);
  }

  objectOrNull(field: string, name: string): JsonFields | null {
    return this.#values[field] === null ? null : this.object(field, name);
  }

  /** A list of objects, each called `name` in error messages. */
  objects(field: string, name: string): JsonFields[] {
    const value = this.#values[field];
    if (!Array.isArray(value)) throw this.#fault(`a list as ${field}`);
    return value.map((each: unknown) => new JsonFields(this.#endpoint, name, each));
  }

  #fault(expected: string): SeaworthyError {
    return new SeaworthyError('protocol', `${this.#endpoint}: expected ${this.#name} to have ${expected}`);
  }
}
