/**
 * Lower values for the limits of the state that no setting changes, with which a simulation reaches them. All replicas must
 * refuse alike, so all need the same values.
 */
export interface Capacities {
  /** For each of users, roles, tokens and logins. */
  readonly names?: number;
  readonly alarms?: number;
  readonly leases?: number;
}
