/**
 * Lower values for the fixed limits of the state, so that a simulation can reach those limits. All replicas must
 * refuse the same commands, so all need the same values.
 */
export interface Capacities {
  /** The maximum number of users, of roles, of tokens and of logins. */
  readonly names?: number;
  readonly alarms?: number;
  readonly leases?: number;
}
