import { z } from '@hono/zod-openapi';

import { statusAnswer, type Check, type ServerStatus } from '../../health/status.ts';
import { checked } from '../shared/input.ts';
import { prefers } from './accept.ts';
import { HttpError } from './http-error.ts';
import type { Router } from './router.ts';
import { readinessAnswer } from './schemas.ts';

/** The status, health and metrics of a server. */
export interface Operations {
  /** Null while the node recovers. */
  status(withHash: boolean): ServerStatus | null | Promise<ServerStatus | null>;
  /** What the server is doing while it has no status, as a phrase that completes "it …". */
  doing?(): string;
  /**
   * The checks of whether the process works. None of them depends on other nodes, because a network partition would
   * otherwise get healthy nodes restarted.
   */
  liveness(): readonly Check[];
  readiness(): readonly Check[];
  /** Conditions that need an operator's attention but do not affect readiness. Default: none. */
  conditions?(): readonly Check[];
  /** Metrics in the Prometheus text format or in the OpenMetrics format. */
  metrics(isOpenMetrics?: boolean): Promise<string>;
}

const OPEN_METRICS = 'application/openmetrics-text';
const healthQuery = z.object({
  verbose: z.string().optional().openapi({ description: 'Lists the checks.' }),
  exclude: z
    .string()
    .optional()
    .openapi({ description: 'Leaves out the check of this name. May be repeated.' }),
});
/** etcd's names for checks of `/readyz`. */
const ETCD_NAMES: Readonly<Record<string, string>> = {
  leader: 'linearizable_read',
  reads: 'linearizable_read',
  'caught-up': 'non_learner',
};
const statusQuery = z.object({ hash: z.enum(['true', 'false']).optional() });

/** The routes of status, health checks and metrics. */
export function addOperationsRoutes(router: Router, operations: Operations): void {
  router.add(
    {
      method: 'get',
      path: '/v1/status',
      summary: 'Status of the node',
      request: { query: statusQuery },
      errors: ['not_ready'],
      responses: {
        200: { description: 'Status', content: { 'application/json': { schema: statusAnswer } } },
      },
    },
    async ({ req }) => {
      const { hash } = checked(statusQuery, req.query(), 'query');
      const status = await operations.status(hash === 'true');
      if (status === null)
        throw new HttpError(
          'not_ready',
          `this server is starting: it ${operations.doing?.() ?? 'is reading its data'}`,
        );
      return Response.json(status);
    },
  );
  addHealthRoute(router, operations, '/livez', 'Liveness: whether the process works', () =>
    operations.liveness(),
  );
  addHealthRoute(router, operations, '/readyz', 'Readiness: whether requests can be served', () =>
    operations.readiness(),
  );
  router.add(
    {
      method: 'get',
      path: '/metrics',
      summary: 'Metrics for Prometheus',
      responses: { 200: { description: 'Metrics', content: { 'text/plain': { schema: z.string() } } } },
    },
    async ({ req }) => {
      const isOpen = prefers(req.header('accept') ?? '', OPEN_METRICS, 'text/plain');
      return new Response(await operations.metrics(isOpen), {
        headers: {
          'content-type': isOpen
            ? `${OPEN_METRICS}; version=1.0.0; charset=utf-8`
            : 'text/plain; version=0.0.4; charset=utf-8',
        },
      });
    },
  );
}

function addHealthRoute(
  router: Router,
  operations: Operations,
  path: string,
  summary: string,
  readChecks: () => readonly Check[],
): void {
  router.add(
    {
      method: 'get',
      path,
      summary,
      request: { query: healthQuery },
      errors: ['not_ready'],
      responses: {
        200: { description: 'All checks pass', content: { 'application/json': { schema: readinessAnswer } } },
      },
    },
    ({ req }) => {
      const excluded = req.queries('exclude') ?? [];
      const checks = readChecks().filter(
        ({ name }) => !excluded.includes(name) && !excluded.includes(ETCD_NAMES[name] ?? name),
      );
      const conditions = path === '/readyz' ? { conditions: operations.conditions?.() ?? [] } : {};
      const details = req.query('verbose') === undefined ? {} : { checks, ...conditions };
      const failed = checks.filter((check) => !check.ok);
      if (failed.length === 0) return Response.json({ ready: true, ...details });
      const reasons = failed.map(({ name, detail }) => `${name}: ${detail}`).join('; ');
      throw new HttpError('not_ready', reasons, { details: { ready: false, ...details } });
    },
  );
}
