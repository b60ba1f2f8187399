import { expect, it } from 'vitest';

import { Cgroups } from './memory-limit.ts';

const V1 = '40 36 0:36 ROOT /sys/fs/cgroup/memory rw,relatime shared:9 - cgroup cgroup rw,memory';
const V2 = '46 36 0:42 ROOT /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw,nsdelegate';
const NONE_OF_V1 = '9223372036854771712\n';

/** The names in `files` are relative to `/sys/fs/cgroup/`. */
function filesOf(memberships: string, mount: string, root: string, files: Record<string, string>) {
  const all: Record<string, string> = {
    '/proc/self/cgroup': memberships,
    '/proc/self/mountinfo': `22 1 8:1 / / rw - ext4 /dev/sda1 rw\n${mount.replace('ROOT', root)}\n`,
  };
  return (path: string): string => all[path] ?? files[path.replace('/sys/fs/cgroup/', '')] ?? '';
}

function limitOf(...system: Parameters<typeof filesOf>): number | undefined {
  return new Cgroups(filesOf(...system), 4_096).readLimit();
}

it("Cgroups finds the limit of a service's parent slice, in cgroups version 2", () => {
  const files = { 'db.slice/memory.max': '512\n', 'db.slice/kv.service/memory.max': 'max\n' };
  expect(limitOf('0::/db.slice/kv.service\n', V2, '/', files)).toBe(512);
  expect(
    limitOf('0::/db.slice/kv.service\n', V2, '/', { ...files, 'db.slice/kv.service/memory.high': '300\n' }),
  ).toBe(300);
  expect(limitOf('0::/other.slice\n', V2, '/', files)).toBe(Infinity);
});

it('Cgroups finds the limit that a container inherits from its parent task, in cgroups version 1', () => {
  const files = {
    'memory/memory.limit_in_bytes': NONE_OF_V1,
    'memory/memory.stat': 'rss 1\nhierarchical_memory_limit 512\n',
  };
  expect(limitOf('4:memory:/ecs/task/app\n0::/\n', V1, '/ecs/task/app', files)).toBe(512);
});

it("Cgroups finds the limit of a cgroup below the container's cgroup, and decodes escaped names", () => {
  const files = { 'memory.max': '512\n', 'service/memory.max': '400\n' };
  expect(limitOf('0::/my box/service\n', V2, '/my\\040box', files)).toBe(400);
  expect(limitOf('0::/elsewhere/service\n', V2, '/box', files)).toBe(512);
});

it('Cgroups does not mistake a reservation for a limit', () => {
  const files = { 'memory/memory.limit_in_bytes': '512\n', 'memory/memory.soft_limit_in_bytes': '128\n' };
  expect(limitOf('4:memory:/\n', V1, '/', files)).toBe(512);
  expect(limitOf('0::/\n', V2, '/', { 'memory.max': '512\n', 'memory.low': '128\n' })).toBe(512);
});

it('Cgroups reports no limit if no cgroup is mounted', () => {
  expect(new Cgroups(() => '', 4_096).readLimit()).toBeUndefined();
});

it('Cgroups counts the memory use of a whole slice, without the page cache, in version 2', () => {
  const read = filesOf('0::/db.slice/kv.service\n', V2, '/', {
    'db.slice/memory.max': '512\n',
    'db.slice/memory.stat': 'anon 300\nfile 150\nsock 60\nshmem 2\nanon_thp 100\n',
    'db.slice/kv.service/memory.stat': 'anon 100\nsock 50\n',
  });
  expect(new Cgroups(read, 4_096).readUse()).toEqual({ limitBytes: 512, freeBytes: 150, socketBytes: 50 });
  expect(new Cgroups(read, 512).readUse()).toEqual({ limitBytes: 512, freeBytes: Infinity, socketBytes: 0 });
});

it('Cgroups counts the memory of all cgroups below the limited cgroup, in version 1', () => {
  const read = filesOf('4:memory:/task/app\n', V1, '/', {
    'memory/task/memory.limit_in_bytes': '512\n',
    'memory/task/memory.stat':
      'rss 0\nshmem 1\ntotal_cache 90\ntotal_rss 400\ntotal_rss_huge 9\ntotal_shmem 2\n',
  });
  expect(new Cgroups(read, 4_096).readUse()).toEqual({ limitBytes: 512, freeBytes: 110, socketBytes: 0 });
});

it.each([
  [1, '4:memory:/\n', V1, 'memory/memory.limit_in_bytes', NONE_OF_V1],
  [2, '0::/\n', V2, 'memory.max', 'max\n'],
])(
  'Cgroups follows changes of the limit, and keeps the last value if the file is unreadable (version %i)',
  (_, memberships, mount, file, none) => {
    const files = { [file]: none, 'memory.stat': 'anon 100\n', 'memory/memory.stat': 'total_rss 100\n' };
    const cgroups = new Cgroups(filesOf(memberships, mount, '/', files), 4_096);
    const freeAt = (text: string): number => {
      files[file] = text;
      expect(cgroups.readLimit()).toBe(cgroups.readUse().limitBytes);
      return cgroups.readUse().freeBytes;
    };
    expect(['512\n', '', '1024\n', '256\n', none].map(freeAt)).toEqual([412, 412, 924, 156, Infinity]);
  },
);
