import { factsOf } from '../config/option-reader.ts';
import { configurationSchema } from '../config/schema.ts';

/** The table of options as docs/reference/configuration.md has it. */
export function referenceTable(): string {
  return Object.entries(configurationSchema.shape)
    .map(([name, schema]) => {
      const { description, placeholder, default: fallback, defaultText } = factsOf(schema);
      const flag = placeholder === undefined ? `--${name}` : `--${name} <${placeholder}>`;
      // Markdown would take a placeholder for a tag, and hide it.
      const shown = defaultText?.replaceAll('<', '\\<') ?? `\`${String(fallback)}\``;
      return `| \`${flag}\` | ${shown} | ${description} |`;
    })
    .join('\n');
}
