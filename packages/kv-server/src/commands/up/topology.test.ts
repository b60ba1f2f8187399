import { describe, expect, it } from 'vitest';

import {
  flagsFor,
  formatTopology,
  freeName,
  namesAt,
  parseTopology,
  planFor,
  withNode,
  withoutNode,
} from './topology.ts';

const RELEASED = '{"nodes":3,"basePort":7400}\n';
const found = parseTopology(RELEASED);
const topology = found ?? expect.fail('the site of a release is no site');
const nothing = { nodes: false, basePort: false };

function flag(name: string, flags: readonly string[]): string | undefined {
  return flags.includes(name) ? flags[flags.indexOf(name) + 1] : undefined;
}

describe('a topology', () => {
  it('is read as it was saved, and in the format of release 0.1.0', () => {
    expect(parseTopology(RELEASED)).toEqual({ nodes: 3, basePort: 7400, joined: [], removed: [] });
    const changed = withoutNode(withNode(topology, 'n4'), 'n1');
    expect(parseTopology(formatTopology(changed))).toEqual(changed);
    expect(namesAt(changed)).toEqual(['n2', 'n3', 'n4']);
    for (const text of ['', '{}', '{"nodes":3}', '{"nodes":3,"basePort":7400,"joined":["../n1"]}'])
      expect(parseTopology(text)).toBe(null);
  });

  it('reuses the names of removed nodes', () => {
    expect(freeName(topology)).toBe('n4');
    const without = withoutNode(topology, 'n2');
    expect(freeName(without)).toBe('n2');
    expect(namesAt(withNode(without, 'n2'))).toEqual(['n1', 'n2', 'n3']);
    expect(namesAt(withoutNode(withNode(without, 'n2'), 'n2'))).toEqual(['n1', 'n3']);
    expect(freeName({ ...topology, nodes: 15 })).toBe(null);
  });

  it('gives all initial members the same --cluster list, and gives later nodes --join', () => {
    const list = 'n1=127.0.0.1:7500,n2=127.0.0.1:7501,n3=127.0.0.1:7502';
    for (const name of namesAt(topology)) {
      expect(flag('--cluster', flagsFor(topology, name))).toBe(list);
      expect(flag('--join', flagsFor(topology, name))).toBe(undefined);
    }
    const grown = withNode(topology, 'n4');
    expect(flag('--cluster', flagsFor(grown, 'n4'))).toBe(`${list},n4=127.0.0.1:7503`);
    expect(flag('--join', flagsFor(grown, 'n4'))).toBe('127.0.0.1:7500,127.0.0.1:7501,127.0.0.1:7502');
    expect(flag('--join', flagsFor(grown, 'n1'))).toBe('127.0.0.1:7501,127.0.0.1:7502,127.0.0.1:7503');
    expect(flag('--listen-clients', flagsFor(grown, 'n4'))).toBe('127.0.0.1:7403');
  });
});

describe('planFor', () => {
  it('creates the requested cluster in an empty directory', () => {
    expect(planFor(null, { nodes: 5, basePort: 9000, given: nothing })).toEqual({
      ok: true,
      topology: { nodes: 5, basePort: 9000, joined: [], removed: [] },
      missing: 0,
    });
  });

  it('keeps the existing cluster, unless flags request more nodes or other ports', () => {
    const given = { nodes: true, basePort: true };
    expect(planFor(topology, { nodes: 5, basePort: 9000, given: nothing })).toEqual({
      ok: true,
      topology,
      missing: 0,
    });
    expect(planFor(topology, { nodes: 5, basePort: 9000, given })).toEqual({
      ok: true,
      topology: { ...topology, basePort: 9000 },
      missing: 2,
    });
  });

  it('refuses to remove nodes, and explains how the user can remove one', () => {
    const plan = planFor(withNode(topology, 'n4'), {
      nodes: 3,
      basePort: 7400,
      given: { ...nothing, nodes: true },
    });
    expect(plan).toMatchObject({
      ok: false,
      why: expect.stringMatching(/has n1, n2, n3, n4.* without --nodes.* press x/) as string,
    });
  });
});
