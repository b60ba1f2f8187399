import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { check } from '../check.ts';
import { kv } from '../models/register/kv.ts';
import { escapeHtml, escapeJson } from './html.ts';
import { renderPicture } from './render.ts';
import { attack, read, sample, staleRead, write } from './sample.test.support.ts';

describe('renderPicture', () => {
  const { operations, result } = sample();
  const html = renderPicture(operations, result, { model: kv, title: 'a run' });

  it('returns a single page that refers to no external resources', () => {
    const markup = html.replace(/<(script|style)[^>]*>[\s\S]*?<\/\1>/g, '');
    expect(markup).toContain(`default-src 'none'`);
    expect(markup).not.toMatch(/\s(src|srcset|action)=/);
    expect([...markup.matchAll(/href="([^"]*)"/g)].map(([, href]) => href?.slice(0, 19))).toEqual([
      'data:image/svg+xml,',
    ]);
  });

  it("sets a content security policy that allows only the page's own script and style", () => {
    const hashes = [...html.matchAll(/<(?:script|style)>([\s\S]*?)<\/(?:script|style)>/g)].map(
      ([, code]) => `'sha256-${createHash('sha256').update(code!).digest('base64')}'`,
    );
    expect(hashes).toHaveLength(2);
    const policy = /Content-Security-Policy" content="([^"]*)"/.exec(html)![1]!;
    for (const hash of hashes) expect(policy).toContain(hash);
    expect(policy).not.toContain('unsafe');
    expect(policy).not.toContain('http');
  });

  it('shows the verdict even without scripts', () => {
    expect(html).toContain('<title>Valid: a run</title>');
    const invalid = renderPicture(staleRead, check(staleRead, kv), { model: kv });
    const noscript = /<noscript>(.*)<\/noscript>/.exec(invalid)?.[1];
    expect(noscript).toContain('Invalid: kv');
    expect(noscript).toContain('returned 1, but it began after process 2&#39;s write of 2');
  });

  it('does not let hostile values add scripts, styles or other markup to the page', () => {
    const hostile = [write(1, 1, attack, 1, 2), read(2, 2, `${attack}!`, 3, 4)];
    const page = renderPicture(hostile, check(hostile, kv), {
      model: { ...kv, name: attack },
      title: attack,
      annotations: [{ label: attack, kind: attack, detail: attack, lane: attack, from: 1, to: 2 }],
    });
    expect(page.match(/<script/g)).toHaveLength(2);
    expect(page.match(/<\/script>/g)).toHaveLength(2);
    expect(page.match(/<style/g)).toHaveLength(1);
    expect(page).not.toContain('<img');
    expect(page).not.toContain('<!--');
  });
});

describe('escaping', () => {
  it('of JSON leaves no character that is special in HTML or JavaScript, and preserves the value', async () => {
    const hostile = fc.array(
      fc.constantFrom('<', '>', '&', '</script', '<!--', ']]>', '\u2028', '\u2029', '"', '\\', 'a'),
    );
    await fc.assert(
      fc.property(fc.oneof(hostile, fc.jsonValue()), (value) => {
        const text = escapeJson(value);
        expect(text).not.toMatch(/[<>&\u2028\u2029]/);
        expect(JSON.parse(text)).toEqual(JSON.parse(JSON.stringify(value)));
      }),
    );
  });

  it('of HTML leaves no character that begins a tag or an entity, or ends an attribute', () => {
    expect(escapeHtml(`<a href="x" title='y'>&`)).toBe('&#60;a href=&#34;x&#34; title=&#39;y&#39;&#62;&#38;');
  });
});

describe('the bundled page', () => {
  it('is up to date with its sources', async () => {
    const script = fileURLToPath(new URL('../../build-picture.mjs', import.meta.url));
    await expect(promisify(execFile)(process.execPath, [script, '--check'])).resolves.toBeDefined();
  });
});
