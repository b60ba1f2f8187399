// The rule `upgrade`, for a system that names two versions. Every node must come up on the version that it is given.
// The run is conclusive only if it went all the way, and if a fault came while the versions were mixed.
import type { CheckerResult } from '../../checkers/checker.ts';
import type { RunStart } from '../../history/run-notes.ts';
import type { RunView } from '../../view/run-view.ts';
import { findUpgradeEnd, isVersionChange, listMixedFaults, versionsAt } from '../../view/versions.ts';

const UNREAD_DATA =
  'whether the second version keeps all data, because the final reads came after the rollback; also run the test without `rollback`';

/** Undefined if the system names no versions. */
export function judgeUpgrade(view: RunView, run: RunStart): CheckerResult | undefined {
  if (run.upgrade === undefined) return undefined;
  const violations = view.notes
    .filter(({ kind }) => kind === 'failed-version')
    .map(({ description, time, at = time }) => ({
      sentence: `${description}.`,
      period: { from: at, to: time },
    }));
  if (violations.length > 0) return { verdict: 'invalid', violations };
  const reason = findUnfinished(view, run) ?? findUnexposed(view, run);
  return reason === undefined ? { verdict: 'valid', violations } : { verdict: 'unknown', violations, reason };
}

function findUnfinished(view: RunView, run: RunStart): string | undefined {
  const isRollingBack = run.upgrade === 'and back' && findUpgradeEnd(view) !== undefined;
  const what = isRollingBack ? 'rollback' : 'upgrade';
  const last = view.faults.all.findLast(isVersionChange);
  if (last === undefined) return 'the run ended before the upgrade began';
  if (last.status !== 'installed')
    return `the run did not finish its changes of version, since "${last.description}" failed: ${last.reason}`;
  const behind = versionsAt(view).filter(({ index }) => index === (isRollingBack ? 1 : 0));
  if (behind.length === 0) return undefined;
  return `the ${what} was not finished: ${behind.map(({ node, name }) => `${node} still ran ${name}`).join(', ')}`;
}

function findUnexposed(view: RunView, run: RunStart): string | undefined {
  if (run.waived.includes('exposure')) return undefined;
  const { hasWrites, firstWriteAt = Infinity } = view.service;
  if (hasWrites && firstWriteAt > (view.faults.all.find(isVersionChange)?.from ?? 0))
    return 'no write succeeded before the upgrade began, so the second version had no old data to read; let the workload write from the start';
  if (listMixedFaults(view).length > 0) return undefined;
  const when = versionsAt(view).length === 1 ? 'after the upgrade' : 'while the versions were mixed';
  return `no fault took effect ${when}; to test the upgrade alone, give the test \`waive: ['exposure']\``;
}

/** What a finished upgrade has left untested. */
export function describeUntestedVersions(view: RunView, run: RunStart): string[] {
  const upgradedAt = findUpgradeEnd(view);
  if (upgradedAt === undefined) return [];
  const isUnread = run.upgrade === 'and back' && !view.notes.some(({ kind }) => kind === 'data-intact');
  const data = isUnread ? [UNREAD_DATA] : [];
  if (versionsAt(view).length === 1) return [...data, 'mixed versions, because only one node has versions'];
  const mixed = listMixedFaults(view);
  const times = mixed.map(({ from }) => from);
  const hitsSecond = mixed.some(({ from, nodes }) =>
    versionsAt(view, from).some(({ node, index }) => index === 1 && nodes.includes(node)),
  );
  return [
    ...data,
    ...(hitsSecond ? [] : ['faults on a node that ran the second version']),
    ...(times.some((time) => time < upgradedAt) ? [] : ['faults during the upgrade']),
    ...(run.upgrade !== 'and back' || times.some((time) => time > upgradedAt)
      ? []
      : ['faults during the rollback']),
  ];
}
