import { AccessQuota } from '../access-quota.ts';
import type { KvServiceOptions } from '../service-options.ts';
import { AccessGuard } from './access-guard.ts';
import { Audit } from './audit.ts';
import { Passwords } from './passwords.ts';
import { Privileges, type PrivilegesOptions } from './privileges.ts';

type AuthHost = Pick<PrivilegesOptions, 'whenUpToDate' | 'whenServing' | 'mayLag' | 'write'>;

/** The parts with which a service authenticates, authorises and audits. */
export function createAuth(
  options: KvServiceOptions,
  host: AuthHost,
): { readonly audit: Audit | null; readonly privileges: Privileges } {
  const { stateMachine, clock, takesCertificates = () => true } = options;
  const isCurrent = (): boolean => options.isReplaying?.() !== true;
  const passwords = new Passwords();
  const guard = new AccessGuard(stateMachine, passwords, (done) => {
    if (!host.mayLag()) return done(null);
    host.whenUpToDate(
      (reply) => done(reply.ok ? null : reply.refusal),
      () => done(null),
    );
  });
  const audit = options.audit === undefined ? null : new Audit(options.audit, clock, guard);
  const quota = new AccessQuota(options);
  return {
    audit,
    privileges: new Privileges({ ...host, guard, passwords, audit, quota, isCurrent, takesCertificates }),
  };
}
