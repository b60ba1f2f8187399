import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { StatefulSet } from 'kubernetes-models/apps/v1';
import { PodDisruptionBudget } from 'kubernetes-models/policy/v1';
import { Role, RoleBinding } from 'kubernetes-models/rbac.authorization.k8s.io/v1';
import { Service, ServiceAccount } from 'kubernetes-models/v1';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';

const path = (name: string): string => fileURLToPath(new URL(`../../../${name}`, import.meta.url));
const documents = parseAllDocuments(readFileSync(path('docker/kubernetes.yaml'), 'utf8')).map(
  (document) => document.toJS() as { kind: string; metadata: { name: string } },
);
const KINDS = { Role, RoleBinding, Service, ServiceAccount, StatefulSet, PodDisruptionBudget } as const;
const set = new StatefulSet(documents.at(-1));

it('the Kubernetes manifests conform to the Kubernetes schemas', () => {
  expect(documents.map(({ kind, metadata }) => `${kind} ${metadata.name}`)).toEqual([
    'PodDisruptionBudget seaworthy',
    'ServiceAccount seaworthy',
    'Role seaworthy',
    'RoleBinding seaworthy',
    'Service seaworthy',
    'Service seaworthy-peers',
    'StatefulSet seaworthy',
  ]);
  for (const document of documents)
    new KINDS[document.kind as keyof typeof KINDS](document as never).validate();
  const wrong = { ...documents.at(-1), spec: { replicas: 'three' } };
  expect(() => new StatefulSet(wrong as never).validate()).toThrow();
});

it('the StatefulSet has the same immutable fields as in the released manifest', () => {
  const {
    template: _template,
    replicas: _replicas,
    minReadySeconds: _seconds,
    ...immutable
  } = set.spec ?? {};
  expect(immutable).toEqual({
    serviceName: 'seaworthy-peers',
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: { 'app.kubernetes.io/name': 'seaworthy' } },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } },
      },
    ],
  });
});

it('a server accepts the options that the Kubernetes manifests set', () => {
  const variables = set.spec?.template.spec?.containers[0]?.env ?? [];
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-deployment-'));
  const secret = join(directory, 'secret');
  writeFileSync(secret, 'x'.repeat(32));
  const env = Object.fromEntries(
    variables.map(({ name, value = 'seaworthy-0', valueFrom }) => {
      if (valueFrom?.resourceFieldRef) return [name, String(2 ** 31)];
      return [
        name,
        value.replaceAll(/\$\(\w+\)/g, 'seaworthy-0').replace(/^\/(?:secret|root-password)\/.*/, secret),
      ];
    }),
  );
  const cli = path('packages/kv-server/dist/cli.js');
  const { status, stdout, stderr } = spawnSync(process.execPath, [cli, '--print-config'], {
    env: { ...env, KUBERNETES_SERVICE_HOST: '127.0.0.1', PATH: process.env['PATH'] },
    encoding: 'utf8',
  });
  rmSync(directory, { recursive: true });
  expect([status, stderr]).toEqual([0, '']);
  expect(JSON.parse(stdout)).toMatchObject({
    'node-id': { value: 'seaworthy-0' },
    'root-password-file': { value: secret },
    'stateful-set': { value: 'seaworthy' },
  });
});
