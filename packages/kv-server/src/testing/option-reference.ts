import { factsOf } from '../config/option-reader.ts';
import { configurationSchema } from '../config/schema.ts';

/** The table of options as docs/reference/configuration.md has it. */
export function referenceTable(): string {
  return Object.entries(configurationSchema.shape)
    .map(([name, schema]) => {
      const { description, placeholder, default: fallback, defaultText } = factsOf(schema);
      const flag = placeholder === undefined ? `--${name}` : `--${name} <${placeholder}>`;
      const shown = defaultText ?? `\`${String(fallback)}\``;
      return `| \`${flag}\` | ${shown} | ${description} |`;
    })
    .join('\n');
}
