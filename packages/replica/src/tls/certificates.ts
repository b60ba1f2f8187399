import type { Cancel, Clock } from '@seaworthy/core';

import { every } from '../util/every.ts';
import type { Expiry } from './chain.ts';
import { loadCredentials, type Credentials } from './credentials.ts';
import { isBlank, type CertificateFiles } from './files.ts';

/** The TLS settings of the ports for clients. */
export interface ClientTls {
  /** Called every ten seconds; throws if the files are unavailable. */
  readonly read: () => CertificateFiles;
  /** Whether clients without a certificate are turned away. Default false. */
  readonly requireCertificate?: boolean;
  /** Whether unencrypted connections are accepted too. Default false. */
  readonly isOptional?: boolean;
}

/**
 * Mutual TLS between nodes. Each verifies its peers against `ca`, and accepts only certificates with
 * `serverAuth`.
 */
export interface PeerTls {
  readonly read: () => CertificateFiles;
  /**
   * A name that every node's certificate contains. By default, each certificate must contain the address at which its
   * node is dialled.
   */
  readonly name?: string | undefined;
  /** Whether unencrypted connections are also accepted and opened. Default false. */
  readonly isOptional?: boolean;
}

const READ_EVERY_MS = 10_000;

export interface CertificatesOptions {
  /** The kind of connections that the certificates secure. */
  readonly use: 'clients' | 'peers';
  readonly clock: Clock;
  readonly read: () => CertificateFiles;
  /**
   * Why connections would fail with these credentials; null if they would work. `before` holds the credentials that
   * they would replace.
   */
  readonly testHandshake: (credentials: Credentials, before?: Credentials) => Promise<string | null>;
  readonly onWarning: (message: string) => void;
}

/**
 * Hot reloading of certificates. New files replace the old ones only after a trial handshake, so that a bad
 * rotation causes no outage.
 */
export class Certificates {
  readonly #options: CertificatesOptions;
  readonly #cancel: Cancel;
  readonly #listeners: ((credentials: Credentials) => void)[] = [];
  #current: Credentials;
  /** Why the files in use failed the trial handshake, or null if they passed. */
  #defect: string | null = null;
  /** Why the newest files are not in use. */
  #rejection: string | null = null;
  /**
   * The newest files that were loaded. They are tested again at each check, because their certificates may simply not
   * be valid yet.
   */
  #candidate: Credentials;
  #renewal: Promise<void> | null = null;

  private constructor(options: CertificatesOptions, first: Credentials) {
    this.#options = options;
    this.#current = this.#candidate = first;
    this.#cancel = every(options.clock, READ_EVERY_MS, () => void this.renew());
  }

  /**
   * Rejects if the files cannot be loaded. Files that load but fail the trial handshake are used with a warning,
   * because a single node can work without peers.
   */
  static async open(options: CertificatesOptions): Promise<Certificates> {
    const first = await loadCredentials(options.read(), options.clock);
    const defect = await options.testHandshake(first);
    const certificates = new Certificates(options, first);
    certificates.#defect = defect;
    if (certificates.trouble !== null) options.onWarning(certificates.trouble);
    certificates.#warnOfForeignLists();
    return certificates;
  }

  /** Whether clients can authenticate by certificate, which needs an authority (`ca`). */
  get knowsClients(): boolean {
    return this.use === 'clients' && this.#current.context.ca !== undefined;
  }

  get use(): 'clients' | 'peers' {
    return this.#options.use;
  }

  get current(): Credentials {
    return this.#current;
  }

  /** The certificate of the chain that expires first. */
  get expiry(): Expiry {
    return this.#current.expiry;
  }

  /**
   * When the first revocation list expires. From then on, all certificates of that list's authority are refused.
   * Infinity if there is no list.
   */
  get revocationsEndAt(): number {
    return this.#current.revocationsEndAt;
  }

  /** What is wrong with the newest files or with those in use, and the remedy; null if nothing is. */
  get trouble(): string | null {
    if (this.#rejection !== null || this.#defect === null) return this.#rejection;
    return `connections of ${this.use} will fail: ${this.#defect}`;
  }

  /** Calls `listener` after each renewal. */
  onRenewal(listener: (credentials: Credentials) => void): void {
    this.#listeners.push(listener);
  }

  /** Reads the files, and uses them if they are new and pass the trial handshake. Never rejects. */
  renew(): Promise<void> {
    this.#renewal ??= this.#renew()
      .then(
        () => this.#reject(null),
        (error: unknown) => this.#reject((error as Error).message),
      )
      .finally(() => (this.#renewal = null));
    return this.#renewal;
  }

  stop(): void {
    this.#cancel();
  }

  async #renew(): Promise<void> {
    const { read, testHandshake, clock } = this.#options;
    const files = read();
    const before = this.#current.files;
    if (areSame(files, before)) {
      if (this.#defect !== null && (await testHandshake(this.#current)) === null) this.#defect = null;
      return;
    }
    // If no authorities are configured, Node trusts the public authorities, so an empty `ca.crt` must not replace the
    // old one.
    if (isBlank(files.ca) && !isBlank(before.ca)) throw new Error('ca.crt is missing or empty. Put it back');
    if (typeof files.crl === 'string' && isBlank(files.crl) && !isBlank(before.crl))
      throw new Error('ca.crl is empty. Put the list back, or remove the file');
    if (!areSame(files, this.#candidate.files)) this.#candidate = await loadCredentials(files, clock);
    const failure = await testHandshake(this.#candidate, this.#current);
    // Accept new files if their defect is the same as that of the files in use. The new files are no worse, and the old
    // files will expire.
    if (failure !== null && failure !== this.#defect) throw new Error(failure);
    this.#current = this.#candidate;
    this.#defect = failure;
    for (const listener of this.#listeners) listener(this.#current);
    this.#warnOfForeignLists();
  }

  #reject(why: string | null): void {
    const { use, onWarning } = this.#options;
    const rejection =
      why === null
        ? null
        : `the new certificates for ${use} cannot be used, and the old ones stay in use: ${why}`;
    if (rejection !== null && rejection !== this.#rejection) onWarning(rejection);
    this.#rejection = rejection;
  }

  #warnOfForeignLists(): void {
    if (this.#current.hasForeignLists)
      this.#options.onWarning(
        'no authority in ca.crt or tls.crt has issued a list in ca.crl; check that it is the right file',
      );
  }
}

function areSame(a: CertificateFiles, b: CertificateFiles): boolean {
  return a.cert === b.cert && a.key === b.key && a.ca === b.ca && a.crl === b.crl;
}
