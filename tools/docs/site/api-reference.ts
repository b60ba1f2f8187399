// Generates the API reference with TypeDoc: npx nx run tools:reference. Arguments are passed to TypeDoc.
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

import {
  Application,
  ArgumentsReader,
  PackageJsonReader,
  TSConfigReader,
  TypeDocReader,
  type DeclarationReflection,
} from 'typedoc';

import { fileAddress, repositoryAddress } from '../../release/address/repository-address.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
/** TypeDoc's option readers run in ascending order, and the arguments must override the options file. */
const AFTER_FILES = 300;

const repository = repositoryAddress(ROOT);
const typedoc = await Application.bootstrapWithPlugins({ options: join(ROOT, '.config', 'typedoc.json') }, [
  new TypeDocReader(),
  new PackageJsonReader(),
  new TSConfigReader(),
  new ArgumentsReader(AFTER_FILES),
]);
if (repository !== null)
  typedoc.options.setValue('packageOptions', {
    ...typedoc.options.getValue('packageOptions'),
    sourceLinkTemplate: fileAddress(repository, '{path}#L{line}'),
  });
const project = await typedoc.convert();
if (project === undefined) throw new Error('TypeDoc could not read the packages');
if (repository !== null) for (const library of project.children ?? []) linkReadme(library, repository);
typedoc.validate(project);
await typedoc.generateOutputs(project);
if (typedoc.logger.hasErrors()) process.exitCode = 1;

/** Points a README's links at the repository, because TypeDoc would link to raw copies of the Markdown files. */
function linkReadme(library: DeclarationReflection, address: string): void {
  const directory = library.name.replace('@seaworthy', 'packages');
  library.readme = (library.readme ?? []).map((part) =>
    part.kind === 'relative-link'
      ? { kind: 'text', text: fileAddress(address, posix.join(directory, part.text)) }
      : part,
  );
}
