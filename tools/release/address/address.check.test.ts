import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';

import { files, findings, pages, read, root } from '../../checks/repository-files.test.support.ts';
import { filesWithAddress } from './files-with-address.ts';

describe('the repository', () => {
  it('does not hard-code its own address', () => {
    const address =
      /(?:github(?:usercontent)?\.com|github\.io|ghcr\.io)[/:](?:[\w.-]+\/)?seaworthy|seaworthy[\w-]*\.github\.io/gi;
    expect(findings(files, (file) => read(file).match(address) ?? [])).toEqual([]);
  });

  it('documents no command that installs our packages from the registry', () => {
    const command = /\b(?:npm (?:install|i|add)(?: [^\s`#&]+)*? @?seaworthy|npx(?: -\S+)* @seaworthy)\S*/g;
    expect(findings(pages, (page) => read(page).match(command) ?? [])).toEqual([]);
  });

  it.each(['docker-compose.yml', 'docker-compose.secure.yml'])(
    'prevents %s from pulling any image',
    (name) => {
      const { services } = parse(read(`docker/${name}`), { merge: true }) as {
        services: Record<string, { image?: string; pull_policy?: string }>;
      };
      const policies = Object.values(services).flatMap((each) =>
        each.image === undefined ? [] : [each.pull_policy],
      );
      expect(new Set(policies)).toEqual(new Set(['never']));
    },
  );
});

describe('a published release', () => {
  const repository = 'https://git.example/a/b';
  const published = filesWithAddress(root, repository);
  const directories = pages.flatMap((page) => /^packages\/[^/]+(?=\/README\.md$)/.exec(page)?.[0] ?? []);

  it('names the repository in the image and the chart', () => {
    expect(published.get('docker/Dockerfile')).toContain(`\nARG SOURCE="${repository}"\n`);
    expect(parse(published.get('docker/chart/Chart.yaml') ?? '')).toMatchObject({ home: repository });
  });

  it.each(directories)('links to the repository from the package.json and the README of %s', (directory) => {
    expect(JSON.parse(published.get(`${directory}/package.json`) ?? '')).toMatchObject({
      repository: { url: `git+${repository}.git`, directory },
    });
    const readme = published.get(`${directory}/README.md`);
    expect(readme).toContain(`npm install ${directory.replace('packages', '@seaworthy')}`);
    expect(readme).toContain(`](${repository}/blob/main/docs/`);
    expect(readme).not.toMatch(/\]\((?!https:)|\.\.\/seaworthy/);
  });
});
