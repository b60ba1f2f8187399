/*
 * The environment variables of all of Seaworthy's commands. Each command refuses a variable with our prefix that no
 * command knows, because a server that ignored SEAWORTHY_ROOT_PASSWORD would run without access control. It accepts
 * those of the other commands, because several commands share one container or one shell.
 */
import { suggestionFor } from './nearest.ts';

const PREFIX = 'SEAWORTHY_';

/** The options of `seaworthy-server run`. A test of the server fails if one is missing. */
const SERVER = `
  ADVERTISE_CLIENTS ADVERTISE_PEERS ALLOWED_HOSTS ALLOWED_ORIGINS AUDIT_LOG AUDIT_READS CLUSTER CLUSTER_ID
  COMPARE_EVERY_MS CONFIG DATA_DIR ELECTION_TIMEOUT_MS EXPECT HEALTH_SOCKET HEARTBEAT_MS HISTORY_BYTES
  HISTORY_MS INSECURE JOIN JOIN_AS KEEP_ENTRIES LISTEN_CLIENTS LISTEN_HEALTH LISTEN_LINES LISTEN_PEERS
  LOG_FORMAT LOG_LEVEL MAX_BYTES_PER_SECOND MAX_BYTES_PER_SECOND_EACH MAX_CONNECTIONS MAX_FRAME_BYTES
  MAX_IN_FLIGHT MAX_KEY_BYTES MAX_LOG_MEMORY_BYTES MAX_QUEUE_DELAY_MS MAX_REQUESTS_PER_SECOND
  MAX_REQUESTS_PER_SECOND_EACH MAX_REQUEST_MEMORY_BYTES MAX_SESSIONS MAX_STORE_BYTES MAX_TRANSACTION_KEYS
  MAX_VALUE_BYTES MEMORY_BYTES NODE_ID PEER_TLS_DIR PEER_TLS_NAME PREALLOCATE_BYTES RATE_BURST_MS REPAIR
  REQUIRE_CLIENT_CERT RESTORE_END_LEASES RESTORE_FROM RESTORE_KEY_FILE ROOT_PASSWORD_FILE SCRUB_EVERY_MS
  SECRET_FILE SECRET_OPTIONAL SEGMENT_BYTES SERVICE_ACCOUNT_DIR SESSION_TTL_MS SHUTDOWN_DELAY_MS
  SHUTDOWN_WAIT_MS SNAPSHOT_EVERY_ENTRIES STATEFUL_SET STRICT_ACCESS SYNC TLS_CIPHERS TLS_DIR TLS_OPTIONAL
  TRACE_RATIO TRACE_URL WAIT_TO_BE_ADDED`;
const CLIENT = 'ENDPOINTS USER PASSWORD TOKEN HISTORY LOCK_KEY LOCK_TOKEN LOCK_OWNER';
const CHAOS = 'BASE_IMAGE CLOCK_FILE';
/** The prefix of the variables of this repository's tests and tools. */
const TESTS = `${PREFIX}TEST_`;

const KNOWN: readonly string[] = [SERVER, CLIENT, CHAOS]
  .flatMap((names) => names.trim().split(/\s+/))
  .map((name) => PREFIX + name);

/** Kubernetes sets these for each Service of a namespace, after the Service's name. */
const OF_SERVICE =
  /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT_\d+_(?:TCP|UDP|SCTP)(?:_PROTO|_PORT|_ADDR)?)$/;

/** Only its value tells a Service's SEAWORTHY_PORT from a user's attempt to choose a port. */
function isOfService(name: string, value: string): boolean {
  return OF_SERVICE.test(name) || (name.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(value));
}

/** One message for each unknown variable. It leaves out the value, which may be a password. */
export function unknownVariables(env: Readonly<Record<string, string | undefined>>): string[] {
  return Object.entries(env).flatMap(([name, value = '']) => {
    // Compose files leave a variable out by setting it to the empty string.
    if (!name.startsWith(PREFIX) || value === '') return [];
    if (KNOWN.includes(name) || name.startsWith(TESTS) || isOfService(name, value)) return [];
    const meant = suggestionFor(name, KNOWN);
    const advice = meant === undefined ? 'unset it, or see --help' : `did you mean ${meant}?`;
    return [`environment variable ${name}: unknown option; ${advice}`];
  });
}
