import { readFile } from 'node:fs/promises';
import { get } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

import type { Orchestrator } from '@seaworthy/replica/internal';
import { z } from 'zod';

import { isPodOf, type KubernetesAccess } from '../../config/kubernetes.ts';

const TIMEOUT_MS = 2000;
const MAX_REPLICAS = 1000;

const statefulSet = z.object({
  spec: z.object({
    replicas: z.int().min(0).max(MAX_REPLICAS),
    ordinals: z.object({ start: z.int().min(0).optional() }).optional(),
  }),
});

/** A Kubernetes StatefulSet in the namespace of this pod. The pod needs permission to `get` it. */
export class StatefulSet implements Orchestrator {
  readonly #name: string;
  readonly #access: KubernetesAccess;

  constructor(name: string, access: KubernetesAccess) {
    this.#name = name;
    this.#access = access;
  }

  readonly manages = (name: string): boolean => isPodOf(this.#name, name);

  readonly wanted = async (): Promise<readonly string[]> => {
    try {
      const { replicas, ordinals } = statefulSet.parse(await this.#read()).spec;
      return Array.from({ length: replicas }, (_, at) => `${this.#name}-${(ordinals?.start ?? 0) + at}`);
    } catch (cause) {
      const reason = cause instanceof z.ZodError ? 'the answer has no valid spec' : (cause as Error).message;
      throw new Error(`cannot read the StatefulSet ${this.#name} from Kubernetes: ${reason}`, { cause });
    }
  };

  async #read(): Promise<unknown> {
    const { host, port, serviceAccount } = this.#access;
    // The kubelet replaces the token before it expires, so the files are read each time.
    const read = async (file: string): Promise<string> =>
      (await readFile(join(serviceAccount, file), 'utf8')).trim();
    const [namespace, token, ca] = await Promise.all([read('namespace'), read('token'), read('ca.crt')]);
    const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/${this.#name}`;
    const headers = { authorization: `Bearer ${token}`, accept: 'application/json' };
    return await new Promise((resolve, reject) => {
      get({ host, port, path, ca, headers, signal: AbortSignal.timeout(TIMEOUT_MS) }, (response) => {
        if (response.statusCode === 200) return resolve(json(response));
        response.resume();
        const remedy = response.statusCode === 403 ? '; the service account needs the right to get it' : '';
        reject(new Error(`status ${response.statusCode}${remedy}`));
      }).on('error', reject);
    });
  }
}
