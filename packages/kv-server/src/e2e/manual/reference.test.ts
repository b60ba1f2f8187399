import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { ERROR_CODES, MEMBER_ERROR_CODES } from '@seaworthy/client/wire';
import { codeSpans, commandArgs, ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { safeParse } from 'zod';

import { HttpError } from '../../api/http/http-error.ts';
import { LINE_OPERATIONS } from '../../api/lines/line-operations.ts';
import { API_ERROR_CODES } from '../../api/shared/api-error.ts';
import { EXIT } from '../../commands/exit-codes.ts';
import { startTestCluster } from '../../test-cluster/index.ts';

const sorted = (values: Iterable<string>): string[] => [...new Set(values)].sort();

describe("the manual's page on errors", () => {
  const page = ManualPage.read('reference/errors.md');

  it('gives the HTTP status of every error code of the server, and says whether the error is retryable', () => {
    const listed = page.rows('code').map((row) => row.slice(0, 3).join(' '));
    const actual = [...ERROR_CODES, ...MEMBER_ERROR_CODES, ...API_ERROR_CODES].map((code) => {
      const { status, retryable } = new HttpError(code, '');
      return `\`${code}\` ${status} ${retryable ? 'yes' : ''}`;
    });
    expect(listed.sort()).toEqual(sorted(actual));
  });
});

interface OpenApi {
  readonly paths: Record<string, Record<string, { parameters?: { name: string; in: string }[] }>>;
}

it("the manual's page on the HTTP API lists every route with its query parameters", async () => {
  await using cluster = await startTestCluster();
  const { paths } = (await (await fetch(`${cluster.endpoints[0]}/openapi.json`)).json()) as OpenApi;
  const actual = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { parameters = [] }]) => {
      const query = parameters.filter((parameter) => parameter.in === 'query').map(({ name }) => name);
      return `${method.toUpperCase()} ${path} ${sorted(query).join()}`;
    }),
  );
  const listed = ManualPage.read('reference/http.md')
    .rows('route')
    .flatMap(([routes, , query]) =>
      codeSpans(routes).map((route) => `${route} ${sorted(codeSpans(query)).join()}`),
    );
  expect(listed.sort()).toEqual(actual.sort());
});

it("the manual's page on monitoring lists every condition", async () => {
  await using cluster = await startTestCluster();
  const response = await fetch(`${cluster.endpoints[0]}/readyz?verbose`);
  const { conditions } = (await response.json()) as { conditions: { name: string }[] };
  const rows = ManualPage.read('operating/monitoring.md').rows('condition');
  expect(rows.flatMap(([name]) => codeSpans(name))).toEqual(conditions.map(({ name }) => name));
});

it("the manual's page on the line protocol lists every operation with its fields", () => {
  const listed = ManualPage.read('reference/http.md#line-protocol')
    .rows('`op`')
    .map((row) => row.map((cell) => sorted(codeSpans(cell))));
  const actual = [...LINE_OPERATIONS].map(([op, { fields }]) => {
    // The page explains the encodings once, above the table.
    const own = Object.entries(fields).filter(([name]) => !['encoding', 'keyEncoding'].includes(name));
    const names = (isOptional: boolean): string[] =>
      sorted(
        own.filter(([, type]) => safeParse(type, undefined).success === isOptional).map(([name]) => name),
      );
    return [[op], names(false), names(true)];
  });
  expect(listed).toEqual(actual);
});

describe("the manual's page on seaworthy-server", () => {
  const page = ManualPage.read('reference/configuration.md#the-seaworthy-server-command');
  const program = commandArgs('seaworthy-server');
  const outputOf = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, [...program, ...args])).stdout;

  it('lists every command with its flags', async () => {
    const rows = page.rows('command').map(([usage, , flags]) => ({
      command: codeSpans(usage)[0]?.split(' ')[0] ?? '',
      flags: sorted(codeSpans(flags)),
    }));
    const commands = [...(await outputOf('help')).matchAll(/seaworthy-server \[?([a-z]+)/g)];
    expect(rows.map(({ command }) => command)).toEqual(commands.map(([, name]) => name));
    // The flags of `run` have their own page and test.
    for (const { command, flags } of rows.filter((row) => row.command !== 'run')) {
      // Count only the flags in the usage line or at the start of an indented line, because the prose of the help text
      // also mentions flags of `run`.
      const defined = (await outputOf(command, '--help')).match(/^Usage:.*|^ +--[a-z-]+/gm) ?? [];
      const actual = defined.join(' ').match(/--(?!help)[a-z-]+/g) ?? [];
      expect([command, flags]).toEqual([command, sorted(actual)]);
    }
  });

  it('lists every exit code', () => {
    const listed = page.rows('exit code').map(([code]) => code);
    expect(listed).toEqual([...Object.values(EXIT).map(String), '130, 143']);
  });
});
