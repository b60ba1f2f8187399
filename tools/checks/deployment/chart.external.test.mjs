import { execFile, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { Deployment, StatefulSet } from 'kubernetes-models/apps/v1';
import { CronJob } from 'kubernetes-models/batch/v1';
import { NetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1';
import { ConfigMap, PersistentVolumeClaim, Secret, ServiceAccount } from 'kubernetes-models/v1';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';

const path = (name) => fileURLToPath(new URL(`../../../${name}`, import.meta.url));
const hasHelm = spawnSync('helm', ['version']).status === 0;

/** Resolves to all rendered objects, or rejects with Helm's error message. */
function renderAll(values) {
  return new Promise((resolve, reject) => {
    const args = ['template', 'shop', path('docker/chart'), '--namespace', 'space', '--values', '-'];
    execFile('helm', args, (error, stdout, stderr) => {
      if (error) return reject(new Error(stderr));
      resolve(parseAllDocuments(stdout, { version: '1.1' }).map((document) => document.toJS()));
    }).stdin.end(JSON.stringify(values));
  });
}

/** Resolves to the last rendered object of each kind, keyed by kind. */
async function render(values) {
  return Object.fromEntries((await renderAll(values)).map((object) => [object.kind, object]));
}

const DIGEST = `sha256:${'0'.repeat(64)}`;

const variablesOf = ({ spec }) =>
  Object.fromEntries(
    spec.template.spec.containers[0].env.map(({ name, value, valueFrom }) => [name, valueFrom ?? value]),
  );

const CLIENT_CERTIFICATES = { enabled: true, existingSecret: 'mine', requireClientCert: true };

const TARGET = 's3://bucket/prod';

const EVERYTHING = {
  followReplicas: false,
  tls: { enabled: true, certManager: { issuerRef: { name: 'ca' } } },
  backup: { enabled: true, keySecret: 'key' },
  archive: { target: TARGET, keySecret: 'key' },
  restore: {
    volume: { persistentVolumeClaim: { claimName: 'old' } },
    file: 'a.db',
    keySecret: 'key',
    endLeases: true,
  },
  networkPolicy: { enabled: true, clients: [] },
  podMonitor: { enabled: true },
  spread: { hosts: 'required', zones: 'required' },
  options: { 'max-store-bytes': 2_000_000_000 },
};

describe.skipIf(!hasHelm).concurrent('the Helm chart', () => {
  it.each([
    [{}, 'Never'],
    [{ repository: 'registry.example/seaworthy-server' }, 'IfNotPresent'],
    [{ pullPolicy: 'Always' }, 'Always'],
  ])('gives the image %j the pull policy %s', async (image, policy) => {
    const { StatefulSet: set } = await render({ image });
    expect(set.spec.template.spec.containers[0].imagePullPolicy).toBe(policy);
  });

  it.each([
    [{}, '/root-password/password'],
    [{ auth: { enabled: false }, options: { insecure: true } }, undefined],
    [{ auth: { enabled: false }, tls: CLIENT_CERTIFICATES }, undefined],
  ])('with %j, the file with the password of root is %s', async (values, file) => {
    expect(variablesOf((await render(values)).StatefulSet).SEAWORTHY_ROOT_PASSWORD_FILE).toBe(file);
  });

  it('renders valid objects with all features enabled', async () => {
    const objects = await render(EVERYTHING);
    const kinds = {
      StatefulSet,
      Deployment,
      CronJob,
      NetworkPolicy,
      ConfigMap,
      PersistentVolumeClaim,
      Secret,
    };
    for (const [kind, Model] of Object.entries(kinds)) new Model(objects[kind]).validate();
    const { template } = objects.StatefulSet.spec;
    const job = objects.CronJob.spec.jobTemplate;
    for (const { spec } of [template, job.spec.template, objects.Deployment.spec.template]) {
      const mounts = spec.containers[0].volumeMounts
        .map(({ name }) => name)
        .filter((name) => name !== 'data');
      expect(mounts).toEqual(spec.volumes.map(({ name }) => name));
    }
    expect(variablesOf(objects.StatefulSet).SEAWORTHY_ADVERTISE_CLIENTS).toMatch(/^https:/);
    expect(variablesOf(objects.StatefulSet).SEAWORTHY_RESTORE_END_LEASES).toBe('true');
    expect(variablesOf(job)).toMatchObject({
      SEAWORTHY_ENDPOINTS: 'https://shop-seaworthy.space.svc:7400',
      SEAWORTHY_PASSWORD: { secretKeyRef: { name: 'shop-seaworthy-root' } },
    });
    expect(objects.Certificate.spec.dnsNames).toEqual(
      expect.arrayContaining(['shop-seaworthy.space.svc', '*.shop-seaworthy-peers.space.svc']),
    );
    expect(template.metadata.annotations['seaworthy/options']).toBe('{"max-store-bytes":2000000000}');
    expect(template.metadata.labels).toMatchObject(objects.PodMonitor.spec.selector.matchLabels);
    expect(job.spec.template.metadata.labels).not.toMatchObject(objects.Service.spec.selector);
    // A rule without sources admits everything.
    expect(objects.NetworkPolicy.spec.ingress.map(({ from }) => from.length)).toEqual([1, 1, 1, 1]);
  });

  it('runs an archiver only if it has a target', async () => {
    const [without, { Deployment: archiver }] = await Promise.all([
      render({}),
      render({ archive: { target: TARGET } }),
    ]);
    expect(without.Deployment).toBeUndefined();
    new Deployment(archiver).validate();
    const [{ command, args, resources }] = archiver.spec.template.spec.containers;
    expect([...command, ...args]).toEqual(['seaworthy', 'backup', TARGET, '--continuous']);
    expect(resources).toEqual({ requests: { cpu: '100m', memory: '256Mi' } });
  });

  it.each([
    [{}, {}, ['ENDPOINTS', 'USER', 'PASSWORD']],
    [{ tls: EVERYTHING.tls }, { tokenSecret: 'token' }, ['ENDPOINTS', 'TLS_DIR', 'TOKEN']],
    [{ auth: { enabled: false }, tls: CLIENT_CERTIFICATES }, {}, ['ENDPOINTS', 'TLS_DIR']],
  ])('with %j and %j, connects the archiver like the backup job', async (values, login, names) => {
    const { Deployment: archiver, CronJob: cron } = await render({
      ...values,
      backup: { enabled: true, ...login },
      archive: { target: TARGET, ...login },
    });
    const job = cron.spec.jobTemplate;
    expect(Object.keys(variablesOf(archiver))).toEqual(names.map((name) => `SEAWORTHY_${name}`));
    expect(variablesOf(archiver)).toEqual(variablesOf(job));
    expect(archiver.spec.template.spec.volumes ?? []).toEqual(job.spec.template.spec.volumes.slice(1));
  });

  it('gives the bucket and the key to the archiver, and not to the nodes', async () => {
    const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::123456789012:role/archiver' };
    const all = await renderAll({
      archive: {
        target: TARGET,
        retain: '30d',
        awsSecret: 'bucket-login',
        keySecret: 'archive-key',
        serviceAccountAnnotations: annotations,
      },
    });
    const pod = all.find(({ kind }) => kind === 'Deployment').spec.template.spec;
    expect(pod).toMatchObject({
      automountServiceAccountToken: false,
      containers: [
        {
          args: [TARGET, '--continuous', '--retain=30d', '--key-file=/key/key'],
          envFrom: [{ secretRef: { name: 'bucket-login' } }],
          volumeMounts: [{ name: 'key', mountPath: '/key' }],
        },
      ],
      volumes: [{ name: 'key', secret: { secretName: 'archive-key' } }],
    });
    const account = all.find(
      ({ kind, metadata }) => kind === 'ServiceAccount' && metadata.name === pod.serviceAccountName,
    );
    new ServiceAccount(account).validate();
    expect(account.metadata.annotations).toEqual(annotations);
    const others = all.filter(({ metadata }) => metadata.name !== 'shop-seaworthy-archive');
    expect(JSON.stringify(others)).not.toMatch(/bucket-login|archive-key|role-arn|seaworthy-archive/);
  });

  it('admits the archiver to the client port, and sends it no clients', async () => {
    const { Deployment: archiver, NetworkPolicy: policy, Service: service } = await render(EVERYTHING);
    const { labels } = archiver.spec.template.metadata;
    expect(labels).toEqual(archiver.spec.selector.matchLabels);
    expect(labels).not.toMatchObject(service.spec.selector);
    expect(policy.spec.ingress).toContainEqual({
      ports: [{ port: 7400 }],
      from: [{ podSelector: { matchLabels: labels } }],
    });
  });

  it('restores from an object store without a volume', async () => {
    const { StatefulSet: set } = await render({
      restore: { file: TARGET, awsSecret: 'aws', keySecret: 'key' },
    });
    new StatefulSet(set).validate();
    expect(variablesOf(set)).toMatchObject({
      SEAWORTHY_RESTORE_FROM: TARGET,
      SEAWORTHY_RESTORE_KEY_FILE: '/restore-key/key',
    });
    const { containers, volumes } = set.spec.template.spec;
    expect(containers[0].envFrom).toEqual([{ secretRef: { name: 'aws' } }]);
    expect(containers[0].volumeMounts.map(({ name }) => name)).toEqual([
      'data',
      ...volumes.map(({ name }) => name),
    ]);
  });

  it.each([true, false])(
    'does not replace any pod when the number of replicas changes (followReplicas: %s)',
    async (followReplicas) => {
      const [three, five] = await Promise.all([3, 5].map((replicas) => render({ replicas, followReplicas })));
      expect(five.StatefulSet.spec).toEqual({ ...three.StatefulSet.spec, replicas: 5 });
      expect(five.ConfigMap?.data).toEqual(followReplicas ? undefined : { replicas: '5' });
    },
  );

  it.each([true, false])('names and labels every object (followReplicas: %s)', async (followReplicas) => {
    const commonLabels = { team: 'no', 'app.kubernetes.io/component': 'store' };
    const values = { ...EVERYTHING, followReplicas, fullnameOverride: 'kv', commonLabels };
    const objects = await renderAll(values);
    expect(JSON.stringify(objects)).not.toContain('shop-seaworthy');
    for (const { metadata } of objects)
      expect(metadata).toMatchObject({
        name: expect.stringMatching(/^kv(-|$)/),
        namespace: 'space',
        labels: { team: 'no', 'app.kubernetes.io/name': 'kv' },
      });
    const byKind = await render({ ...values, podLabels: { team: 'pods' } });
    expect(byKind.StatefulSet.spec.template.metadata.labels).toMatchObject({ ...commonLabels, team: 'pods' });
    expect(byKind.CronJob.spec.jobTemplate.spec.template.metadata.labels).toMatchObject(commonLabels);
    expect(byKind.PersistentVolumeClaim.metadata.labels['app.kubernetes.io/component']).toBe('backup');
  });

  it('applies the common Helm values, without changing any immutable field', async () => {
    const term = { topologyKey: 'rack', labelSelector: { matchLabels: { app: 'other' } } };
    const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: {} }] };
    const [before, all] = await Promise.all([
      render(EVERYTHING),
      renderAll({
        ...EVERYTHING,
        commonLabels: { team: 'a' },
        affinity: {
          nodeAffinity,
          podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] },
        },
        extraEnv: [{ name: 'TZ', value: 'UTC' }],
        image: { digest: DIGEST },
        service: { port: 2379 },
      }),
    ]);
    const [set, job, service] = ['StatefulSet', 'CronJob', 'Service'].map((wanted) =>
      all.find(({ kind }) => kind === wanted),
    );
    new StatefulSet(set).validate();
    expect({ ...set.spec, template: null }).toEqual({ ...before.StatefulSet.spec, template: null });
    const [pod, jobPod] = [set, job.spec.jobTemplate].map(({ spec }) => spec.template.spec);
    expect(pod.affinity).toMatchObject({
      nodeAffinity,
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [term, { topologyKey: 'kubernetes.io/hostname' }],
      },
    });
    expect(jobPod.affinity).toEqual({ nodeAffinity });
    for (const { containers } of [pod, jobPod])
      expect(containers[0].image).toBe(`seaworthy-server@${DIGEST}`);
    expect(variablesOf(set)).toMatchObject({ TZ: 'UTC', SEAWORTHY_LISTEN_HEALTH: '[::]:7480' });
    expect(service.spec).toMatchObject({
      ipFamilyPolicy: 'PreferDualStack',
      ports: [{ port: 2379, targetPort: 'clients' }],
    });
    expect(variablesOf(job.spec.jobTemplate).SEAWORTHY_ENDPOINTS).toMatch(/\.svc:2379$/);
  });

  it('has defaults for the values that are missing after `--reuse-values` from an earlier chart', async () => {
    const absent = {
      fullnameOverride: null,
      commonLabels: null,
      affinity: null,
      extraEnv: null,
      archive: { ...EVERYTHING.archive, retain: null, serviceAccountAnnotations: null, resources: null },
      restore: { ...EVERYTHING.restore, awsSecret: null },
      image: { digest: null },
      service: { port: null, ipFamilyPolicy: null },
    };
    const [usual, reused] = await Promise.all([
      renderAll(EVERYTHING),
      renderAll({ ...EVERYTHING, ...absent }),
    ]);
    const fixed = (objects) => objects.filter(({ kind }) => kind !== 'Secret');
    expect(fixed(reused)).toEqual(fixed(usual));
    expect((await render({ ...EVERYTHING, archive: null })).Deployment).toBeUndefined();
  });

  it('keeps user-supplied text unchanged', async () => {
    const text = 'a "b": {{ .Values }} $(POD_NAME) `c` \\ # d\n- e: \'';
    const { StatefulSet: set, Deployment: archiver } = await render({
      archive: { target: `${TARGET}/${text}`, awsSecret: '1e3' },
      restore: { volume: { nfs: { server: 'files', path: text } }, file: text },
      podAnnotations: { [text]: text },
      podLabels: { on: 'no' },
      peerSecret: { existingSecret: '1e3' },
      options: { 'audit-log': text },
    });
    const { metadata, spec } = set.spec.template;
    expect(variablesOf(set).SEAWORTHY_RESTORE_FROM).toBe(`/restore/${text.split('$').join('$$')}`);
    expect(metadata).toMatchObject({ annotations: { [text]: text }, labels: { on: 'no' } });
    expect(JSON.parse(metadata.annotations['seaworthy/options'])).toEqual({ 'audit-log': text });
    expect(spec.volumes[0].secret.secretName).toBe('1e3');
    expect(spec.volumes.at(-1).nfs.path).toBe(text);
    expect(archiver.spec.template.spec.containers[0]).toMatchObject({
      args: [`${TARGET}/${text.split('$').join('$$')}`, '--continuous'],
      envFrom: [{ secretRef: { name: '1e3' } }],
    });
  });

  it.each([
    [{ replicaCount: 5 }, 'replicaCount'],
    [{ replicas: 0 }, 'replicas'],
    [{ resources: { limits: { memory: '512m' } } }, 'memory'],
    [{ options: { 'data-dir': '/tmp' } }, 'data-dir'],
    [{ backup: { keep: 0 } }, 'keep'],
    [{ backup: { schedule: 'hourly' } }, 'schedule'],
    [{ tls: { enabled: true } }, 'tls.existingSecret'],
    [{ tls: { existingSecret: 'mine' } }, 'tls.enabled'],
    [{ auth: { enabled: false, existingSecret: 'mine' } }, 'auth.existingSecret requires auth.enabled'],
    [{ auth: { enabled: false } }, 'options.insecure=true'],
    [{ auth: { enabled: false }, options: { insecure: false } }, 'options.insecure=true'],
    [{ auth: { enabled: false }, tls: { ...CLIENT_CERTIFICATES, optional: true } }, 'options.insecure=true'],
    [{ restore: { file: 'a.db' } }, 'restore.volume'],
    [{ restore: { volume: { emptyDir: {} }, file: '../data/a.db' } }, 'file'],
    [{ restore: { volume: { emptyDir: {} }, file: TARGET } }, 'leave out restore.volume'],
    [{ restore: { ...EVERYTHING.restore, awsSecret: 'aws' } }, 'restore.awsSecret'],
    [{ archive: { target: '/data/archive' } }, 's3://BUCKET/PREFIX'],
    [{ archive: { target: 's3:///prod' } }, 's3://BUCKET/PREFIX'],
    [{ archive: { target: TARGET, retain: '7' } }, 'retain'],
    [{ archive: { enabled: true } }, 'enabled'],
    [{ fullnameOverride: 'Shop' }, 'fullnameOverride'],
    [{ commonLabels: { 'app.kubernetes.io/name': 'other' } }, 'commonLabels'],
    [{ extraEnv: [{ name: 'SEAWORTHY_DATA_DIR', value: '/tmp' }] }, 'extraEnv'],
    [{ image: { tag: `1@${DIGEST}`, digest: DIGEST } }, 'image.digest'],
    [{ service: { port: 0 } }, 'port'],
    [{ preStopSeconds: 290 }, 'terminationGracePeriodSeconds'],
  ])('refuses %j', async (values, named) => {
    await expect(render(values)).rejects.toThrow(named);
  });
});
