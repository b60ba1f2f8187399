import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

import { fileAddress } from './repository-address.ts';

/** The published contents of the files that name the repository, keyed by their path in `checkout`. */
export function filesWithAddress(checkout: string, repository: string): Map<string, string> {
  const files = new Map<string, string>();
  const edit = (path: string, change: (text: string) => string): void => {
    files.set(path, change(readFileSync(join(checkout, path), 'utf8')));
  };
  edit('docker/Dockerfile', (text) => text.replace(/^ARG SOURCE=.*/m, () => `ARG SOURCE="${repository}"`));
  edit('docker/chart/Chart.yaml', (text) => `${text.replace(/^home: .*\n/m, '')}home: ${repository}\n`);
  for (const name of readdirSync(join(checkout, 'packages'))) {
    const directory = `packages/${name}`;
    edit(`${directory}/package.json`, (text) => publishedManifest(text, directory, repository));
    edit(`${directory}/README.md`, (text) => publishedReadme(text, directory, repository));
  }
  return files;
}

/** npm accepts a package's provenance only if `repository` names the repository in which the package was built. */
function publishedManifest(text: string, directory: string, repository: string): string {
  const manifest = {
    ...(JSON.parse(text) as object),
    homepage: `${repository}/tree/main/${directory}#readme`,
    bugs: `${repository}/issues`,
    repository: { type: 'git', url: `git+${repository}.git`, directory },
  };
  return `${JSON.stringify(manifest, null, 2)}\n`;
}

/** A reader on npm has no clone, so links become absolute and packages come from the registry. */
function publishedReadme(text: string, directory: string, repository: string): string {
  return text
    .replace(/^With a \[built clone\].*\n\n/m, '')
    .replaceAll('../seaworthy/packages/', '@seaworthy/')
    .replaceAll(/```[^]*?```|\]\((?![a-z]+:|#)([^)\s]+)\)/g, (code, link: string | undefined) =>
      link === undefined ? code : `](${fileAddress(repository, posix.join(directory, link))})`,
    );
}
