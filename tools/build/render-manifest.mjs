// Renders docker/kubernetes.yaml from the chart: `npx nx run tools:render-manifest`. Needs `helm`.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const path = (name) => fileURLToPath(new URL(`../../docker/${name}`, import.meta.url));

const HEAD = `# A cluster of three nodes, with a volume each. First set \`image\` to where you have pushed the image.
# The cluster needs a secret that the nodes share, and a password for the user root, with which clients log in:
#
#   kubectl create secret generic seaworthy-peers --from-literal=secret="$(openssl rand -hex 32)"
#   kubectl create secret generic seaworthy-root --from-literal=password="$(openssl rand -hex 16)"
#   kubectl apply -f docker/kubernetes.yaml
#
# To scale, change \`replicas\`; to upgrade, \`image\`. See docs/operating/kubernetes.md.
# For TLS, backups and an archive, use the chart: docs/operating/kubernetes.md.
#
# Rendered from docker/chart by \`npm run generate\`.
`;

/** The text of the plain manifest. */
export function renderManifest() {
  // Users change only the image in the manifest, so the pull policy must allow Kubernetes to pull their image.
  const values =
    'peerSecret.existingSecret=seaworthy-peers,auth.existingSecret=seaworthy-root,image.pullPolicy=IfNotPresent';
  const args = ['template', 'seaworthy', path('chart'), '--set', values];
  const rendered = execFileSync('helm', args, { encoding: 'utf8' });
  // Versions of Helm differ in the empty lines between documents. The namespace is left to `kubectl -n`.
  const lines = rendered.split('\n').filter((line) => !/^($|# Source: | {2}namespace: )/.test(line));
  return `${HEAD}${lines.slice(1).join('\n')}\n`;
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  writeFileSync(path('kubernetes.yaml'), renderManifest());
