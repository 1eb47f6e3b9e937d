/** The tables of sign-in-facts.ts. Before their migration no mailbox has anything in them. */
import { sha256 } from '../../base/checksum.ts';
import type { Database } from '../database/database.ts';
import { TableRows } from '../database/table-rows.ts';
import type { Fact } from '../facts.ts';
import type { ProviderLink, SecondFactor, SignInFact, WebSession } from './sign-in-facts.ts';

const OF_MAILBOX = 'mailbox = ?';

/** Identifies a password by its salt, which stays when a login adds SCRAM keys or replaces an imported hash. */
export function passwordTag(credential: string | null): string {
  const [phc = ''] = (credential ?? '').split(' ');
  const salt = /^\$(?:imported|argon2id\$[^$]*\$[^$]*)\$([^$]+)\$/.exec(phc)?.[1];
  return sha256(Buffer.from(salt ?? phc)).toString('base64url', 0, 12);
}

function isRequirement({ name, json }: { name: string; json: string }): boolean {
  return name === 'requiresSecondFactor' && json === 'true';
}

export class SignInRows {
  readonly #database: Database;
  readonly #sessions: TableRows;
  readonly #factors: TableRows;
  readonly #links: TableRows;

  constructor(database: Database) {
    this.#database = database;
    this.#sessions = new TableRows(database, 'web_session');
    this.#factors = new TableRows(database, 'second_factor');
    this.#links = new TableRows(database, 'provider_link');
  }

  /** Includes expired sessions, which the next login removes. */
  sessionsOf(mailboxId: number): WebSession[] {
    return this.#sessions.where(OF_MAILBOX, mailboxId).map(([, hash, stage, method, proof, tag, page, from, ms]) => ({
      hash: String(hash),
      stage: String(stage),
      method: String(method),
      proof: String(proof),
      passwordTag: String(tag),
      pageGeneration: Number(page),
      remoteAddress: String(from),
      createdMs: Number(ms),
    }));
  }

  factorOf(mailboxId: number): SecondFactor | undefined {
    return this.#factors.where(OF_MAILBOX, mailboxId).map(([, secret, ms, step, hashes, failures, failedMs]) => ({
      secret: String(secret),
      createdMs: Number(ms),
      lastStep: Number(step),
      recoveryHashes: String(hashes),
      failures: Number(failures),
      failedMs: Number(failedMs),
    }))[0];
  }

  linkOf(mailboxId: number): ProviderLink | undefined {
    return this.#links.where(OF_MAILBOX, mailboxId).map(([, issuer, subject, isRevoked, ms]) => ({
      issuer: String(issuer),
      subject: String(subject),
      isRevoked: isRevoked === 1,
      createdMs: Number(ms),
    }))[0];
  }

  /** The GUIDs of the linked mailboxes, including removed ones. */
  linkedTo(issuer: string, subject: string): string[] {
    const sql = 'SELECT guid FROM provider_link JOIN mailbox ON id = mailbox WHERE issuer = ? AND subject = ?';
    return this.#database
      .prepare(sql)
      .all(issuer, subject)
      .map((row) => String(row[0]));
  }

  /** For apply.ts, the only writer. */
  apply(fact: SignInFact): void {
    const { mailboxId: id } = fact;
    if (fact.type === 'WebSessionSet') {
      const { hash, stage, method, proof, pageGeneration, remoteAddress, createdMs } = fact;
      this.#sessions.put(id, hash, stage, method, proof, fact.passwordTag, pageGeneration, remoteAddress, createdMs);
    } else if (fact.type === 'WebSessionEnded') this.#endSessions(id, 'AND hash = ?', fact.hash);
    else if (fact.type === 'SecondFactorRemoved') this.#factors.remove(OF_MAILBOX, id);
    else if (fact.type !== 'ProviderLinkSet') {
      const { secret, createdMs = 0, ...usage } = { ...this.factorOf(id), ...fact };
      if (secret !== undefined)
        this.#factors.put(id, secret, createdMs, usage.lastStep, usage.recoveryHashes, usage.failures, usage.failedMs);
    } else if (fact.subject === '') this.#links.remove(OF_MAILBOX, id);
    else this.#links.put(id, fact.issuer, fact.subject, Number(fact.isRevoked), fact.createdMs);
  }

  /**
   * For apply.ts: deletes the sessions that depend on what the fact has changed. It is part of the same record, so no
   * planner can forget it, and no failover can keep the change without it.
   */
  cascade(fact: Fact): void {
    if (fact.type === 'AccountSet') this.#endSessions(fact.mailboxId, '');
    else if (fact.type === 'CredentialSet')
      this.#endSessions(fact.mailboxId, 'AND password_tag <> ?', passwordTag(fact.credential));
    else if (fact.type === 'PasskeyRemoved')
      this.#endSessions(fact.mailboxId, "AND method = 'passkey' AND proof = ?", fact.id);
    else if (fact.type === 'ProviderLinkSet') this.#endSessions(fact.mailboxId, "AND method = 'provider'");
    else if (fact.type === 'SettingsSet' && fact.values.some(isRequirement))
      this.#endSessions(fact.mailboxId, "AND stage = 'single'");
  }

  #endSessions(mailboxId: number, condition: string, ...values: string[]): void {
    if (this.#database.has('web_session')) this.#sessions.remove(`${OF_MAILBOX} ${condition}`, mailboxId, ...values);
  }
}
