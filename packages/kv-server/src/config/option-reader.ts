import { isGarbled, suggestionFor, unknownVariables } from '@seaworthy/client/internal';
import { redactedJson } from '@seaworthy/core/internal';
import { Command, Option } from 'commander';
import { z } from 'zod';

/** How an option is described to users. This is stored in the metadata of the option's schema. */
export interface OptionFacts {
  readonly description: string;
  /** The name of the value in the help. An option without a placeholder is a switch. */
  readonly placeholder?: string;
  /**
   * The value that is used if no source sets the option. If the default depends on other options, `defaultText`
   * describes how.
   */
  readonly default?: string | number | boolean;
  readonly defaultText?: string;
}

export type Shape = Readonly<Record<string, z.ZodType>>;

/** Where a value comes from. */
export type Source =
  | { readonly kind: 'flag' | 'environment'; readonly name: string }
  | { readonly kind: 'file'; readonly name: string; readonly file: string }
  | { readonly kind: 'default' };

/** An error message about the configuration. */
export type Mistake = string;

/** A raw value and its source, not yet validated. */
export interface Given {
  readonly value: unknown;
  readonly source: Source;
}

/** Node.js replaces such bytes in arguments and variables, so a path with them would name another file. */
export const GARBLED = 'has bytes that are not UTF-8, or the U+FFFD that replaces them';

export function factsOf(schema: z.ZodType): OptionFacts {
  const facts = z.globalRegistry.get(schema);
  if (facts?.description === undefined) throw new TypeError('an option lacks its facts');
  return facts as OptionFacts;
}

/** Attaches facts to an option's schema. */
export function described<Schema extends z.ZodType>(schema: Schema, facts: OptionFacts): Schema {
  return schema.meta({ ...facts });
}

export function describeSource(source: Source): string {
  switch (source.kind) {
    case 'flag':
      return `flag ${source.name}`;
    case 'environment':
      return `environment variable ${source.name}`;
    case 'file':
      return `"${source.name}" in ${source.file}`;
    case 'default':
      return 'default';
  }
}

/** Builds a `commander` command with the options of `shape`, which is used for parsing and for the help. */
export function commandFor(name: string, summary: string, shape: Shape): Command {
  const command = new Command(name)
    .description(summary)
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments();
  command.configureHelp({ optionTerm: ({ flags }) => flags.replace('[', '<').replace(']', '>') });
  addOptions(command, shape);
  return command;
}

export function addOptions(command: Command, shape: Shape): void {
  for (const [option, schema] of Object.entries(shape)) {
    const { description, placeholder, default: fallback, defaultText } = factsOf(schema);
    const shown =
      defaultText?.replaceAll('`', '') ??
      (fallback === undefined || fallback === false ? undefined : String(fallback));
    // The value is declared optional only for the parser, so that a missing value is reported together with the other
    // mistakes.
    const flags = placeholder === undefined ? `--${option}` : `--${option} [${placeholder}]`;
    command.addOption(
      new Option(flags, shown === undefined ? description : `${description} (default: ${shown})`),
    );
  }
}

/** Reads flags. Unknown flags and positional arguments are mistakes. */
export function readFlags(
  command: Command,
  shape: Shape,
  argv: readonly string[],
  mistakes: Mistake[],
): Map<string, Given> {
  const { operands, unknown } = command.parseOptions([...argv]);
  for (const word of operands) mistakes.push(`${redactedJson(word)}: expected a flag starting with --`);
  const flags = unknown.filter((word) => word.startsWith('-') && word !== '--');
  const known = command.options.flatMap(({ long }) => long ?? []);
  for (const [flag = ''] of flags.map((word) => word.split('=')))
    mistakes.push(
      known.includes(flag) ? `${flag}: takes no value` : `${flag}: unknown flag; ${adviceOn(flag, known)}`,
    );
  const given = new Map<string, Given>();
  for (const option of command.options) {
    const name = option.long?.slice(2) ?? '';
    const value: unknown = command.getOptionValue(option.attributeName());
    if (value === undefined || !(name in shape)) continue;
    given.set(name, { value, source: { kind: 'flag', name: `--${name}` } });
  }
  return given;
}

/** Reads the environment. A variable is a mistake if neither `shape` nor another command of Seaworthy knows it. */
export function readEnvironment(
  prefix: string,
  shape: Shape,
  env: Readonly<Record<string, string | undefined>>,
  mistakes: Mistake[],
): Map<string, Given> {
  const others = { ...env };
  const given = new Map<string, Given>();
  for (const option of Object.keys(shape)) {
    const name = `${prefix}${option.toUpperCase().replaceAll('-', '_')}`;
    const value = env[name];
    // Compose files leave a variable out by setting it to the empty string.
    if (value !== undefined && value !== '')
      given.set(option, { value, source: { kind: 'environment', name } });
    others[name] = undefined;
  }
  mistakes.push(...unknownVariables(others));
  return given;
}

function adviceOn(unknown: string, known: readonly string[]): string {
  const meant = suggestionFor(unknown, known);
  return meant === undefined ? 'see --help' : `did you mean ${meant}?`;
}

/** Parses the text of a configuration file, which is a JSON object whose keys are option names. */
export function readFileText(
  file: string,
  text: string,
  shape: Shape,
  mistakes: Mistake[],
): Map<string, Given> {
  const given = new Map<string, Given>();
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    // The parser quotes the text around the mistake, which may be a part of a password.
    mistakes.push(`${file}: expected JSON: ${(error as Error).message.replace(/, (?:\.{3})?".*/s, '')}`);
    return given;
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    mistakes.push(`${file}: expected a JSON object with the names of options`);
    return given;
  }
  for (const [name, value] of Object.entries(parsed)) {
    if (name in shape) given.set(name, { value, source: { kind: 'file', name, file } });
    else mistakes.push(`"${name}" in ${file}: unknown option; ${adviceOn(name, Object.keys(shape))}`);
  }
  return given;
}

/** Validates one option. For an invalid value, records a mistake and returns undefined. */
export function check(name: string, schema: z.ZodType, given: Given, mistakes: Mistake[]): unknown {
  const { value, source } = given;
  // A flag that takes true or false means true if it stands alone.
  if (source.kind === 'flag' && value === true && !schema.safeParse(true).success) {
    mistakes.push(`${source.name}: expected a value after it`);
    return undefined;
  }
  if ([value].flat().some((text) => typeof text === 'string' && isGarbled(text))) {
    mistakes.push(`${name}: ${GARBLED} (${describeSource(source)})`);
    return undefined;
  }
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  // Mistakes end up in logs, which must not contain the secrets of a URL. The part that is blamed may be such a secret.
  const got = redactedJson(value);
  const issues = result.error.issues.map(({ message }) => message).join('; ');
  const expected = got === JSON.stringify(value) ? issues : issues.replace(/ \(wrong: .*/s, '');
  mistakes.push(`${name}: expected ${expected}, got ${got} (${describeSource(source)})`);
  return undefined;
}
