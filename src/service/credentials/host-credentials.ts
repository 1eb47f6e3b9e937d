/**
 * Keeps a host's keys and certificates in step with the register, and answers the other hosts' requests for them. A
 * host that was off, was restored from an image or has gained a role thus catches up without a command.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { credentialMethods } from '../../admin/security/credential-methods.ts';
import { introduceSecretsKeyMethod } from '../../admin/upgrade/secrets-key-method.ts';
import { present } from '../../base/assert.ts';
import { BoundedMutex } from '../../base/async/mutex.ts';
import { Reconciler } from '../../base/async/reconciler.ts';
import type { Logger } from '../../base/logger.ts';
import { ignoreProblem, isProblem, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import { handler, type Method, type ResponseOf } from '../../base/wire/method.ts';
import { mustAllowNewKey, withCurrentKey, withoutUnusedKeys } from '../../cluster/credentials/earlier-keys.ts';
import { hasReached, REPLACEMENT_COMMAND } from '../../cluster/credentials/replacement.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { issueCertificate } from '../../platform/certificates/certificates.ts';
import { readHostTrust } from '../../platform/certificates/host-trust.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { holdsSecretsKey, type KeyRing, keyId, keyWithId, saveKeyRing } from '../../platform/config/secrets-key.ts';
import type { LocalSettingsWriter } from '../../processes/common/local-settings.ts';
import type { Call, RequestHandler } from '../commands/admin-service.ts';
import {
  administrationIn,
  followReplacement,
  installAdministration,
  installClientCertificate,
  installHostCertificate,
  ownSecretsRing,
  stageHeartbeatKey,
  stageSecretsKey,
} from './credential-files.ts';
import { keyMethods } from './credential-methods.ts';
import { credentialLimits } from './limits.ts';
import { replaceCredentials } from './replace-credentials.ts';
import { type CredentialParts, introduceSecretsKey, keyHolders, withSecretsResealed } from './shared-keys.ts';

export interface HostCredentialsOptions extends CredentialParts {
  /** Called after the files may have changed, so that the service uses them. */
  readonly onChanged: () => void;
  /** Updates this host's list of hosts from the register. */
  readonly learnHosts: () => Promise<void>;
  readonly settings: Pick<LocalSettingsWriter, 'seen' | 'written'>;
  readonly logger: Logger;
}

export class HostCredentials {
  readonly handlers: readonly RequestHandler[];
  readonly #options: HostCredentialsOptions;
  readonly #files = new BoundedMutex("this host's keys", credentialLimits.waitingRequests);
  readonly #replacements = new BoundedMutex("this host's keys", credentialLimits.waitingRequests);
  readonly #reconciler: Reconciler<RegisterDocument>;
  #fault: string | undefined;

  constructor(options: HostCredentialsOptions) {
    this.#options = options;
    this.#reconciler = new Reconciler(options, {
      name: "this host's keys",
      // The files can change without the register, so every poll checks them.
      pauses: { afterChangeMs: 0, firstRetryMs: 0, longestRetryMs: 0, recheckMs: 0 },
      stateOf: () => '',
      run: (document) => this.#tryToCatchUp(document),
    });
    this.handlers = [...this.#hostHandlers(), ...this.#commandHandlers()];
  }

  /** Why this host's keys do not agree with the register. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Called for each poll of the register. It never rejects: the next poll tries again. */
  seen(document: RegisterDocument): Promise<void> {
    return this.#reconciler.seen(document);
  }

  async #tryToCatchUp(document: RegisterDocument): Promise<boolean> {
    try {
      await this.#catchUp(document);
      this.#fault = undefined;
    } catch (error) {
      const reason = messageOf(error);
      if (reason !== this.#fault) this.#options.logger.warn({ reason }, "this host's keys are not up to date");
      // A lost quorum is reported by other checks.
      if (!isProblem(error, 'NoQuorum')) this.#fault = reason;
    }
    return this.#fault === undefined;
  }

  async #catchUp(document: RegisterDocument): Promise<void> {
    const { config, dataFolder, changeRegister } = this.#options;
    const { secretsKeyId, credentialReplacement } = document;
    const isDue = !this.#hasRightKey(secretsKeyId) || this.#trimmedRing(document) !== undefined;
    if (credentialReplacement !== undefined || isDue) await this.#follow();
    if (!this.#holdsKey) return;
    if (secretsKeyId === undefined && keyHolders(config)[0] === config.host) await introduceSecretsKey(this.#options);
    // A command may have sealed a value with the previous key just before the switch.
    else if (withSecretsResealed(document, dataFolder) !== undefined)
      await changeRegister((current) => withSecretsResealed(current, dataFolder));
  }

  get #holdsKey(): boolean {
    const { config } = this.#options;
    return holdsSecretsKey(hostEntry(config, config.host));
  }

  #hasRightKey(id: string | undefined): boolean {
    const { dataFolder } = this.#options;
    if (id === undefined) return true;
    if (!this.#holdsKey) return !existsSync(hostFiles.secretsKey(dataFolder));
    const { current = null } = ownSecretsRing(dataFolder) ?? {};
    return current !== null && keyId(current) === id;
  }

  #trimmedRing(document: RegisterDocument): KeyRing | undefined {
    const ring = ownSecretsRing(this.#options.dataFolder);
    return ring && withoutUnusedKeys(ring, document);
  }

  /** The register is read inside the mutex, so that an older document never undoes a newer one. */
  #follow(): Promise<ResponseOf<typeof keyMethods.follow>> {
    const { dataFolder, peekRegister, settings, learnHosts } = this.#options;
    return this.#changeFiles(async () => {
      const document = await peekRegister();
      const { secretsKeyId, credentialReplacement: record } = document;
      // The host's copies of the sealed settings must be current before an old key is deleted.
      settings.seen(document);
      await settings.written;
      if (record !== undefined) await followReplacement(dataFolder, record);
      // A host that has missed the eviction of a stolen host would still hand its keys to that host.
      if (record !== undefined) await learnHosts();
      // A missing key must not block a replacement, which is also the way to recover if every host has lost the key.
      const isReplaced = record !== undefined && !hasReached(record, 'switched');
      if (secretsKeyId !== undefined && !this.#hasRightKey(secretsKeyId))
        await this.#useSecretsKey(secretsKeyId).catch((error: unknown) => {
          if (!isReplaced || !isProblem(error, 'KeyMissing')) throw error;
        });
      const trimmed = this.#trimmedRing(document);
      if (trimmed !== undefined) await saveKeyRing(hostFiles.secretsKey(dataFolder), trimmed);
      const followed = record === undefined ? null : { authority: record.authority, step: record.step };
      const hasHeartbeatKey = existsSync(hostFiles.heartbeatKey(dataFolder));
      return {
        certificate: readHostTrust(dataFolder).certificate,
        followed,
        hasHeartbeatKey,
        holds: administrationIn(dataFolder),
      };
    });
  }

  /** Switches to the key `id`, and keeps the earlier ones. Problem('KeyMissing') */
  async #useSecretsKey(id: string): Promise<void> {
    const { dataFolder, logger } = this.#options;
    const path = hostFiles.secretsKey(dataFolder);
    if (!this.#holdsKey) return await rm(path, { force: true });
    const own = ownSecretsRing(dataFolder);
    // An unreadable file may be the only copy, so it stays until the key is fetched.
    if (!existsSync(path)) await saveKeyRing(path, { current: null, others: [] });
    const source = own !== undefined && keyWithId(own, id) !== undefined ? own : await this.#fetchRing(id);
    await saveKeyRing(path, withCurrentKey(source, present(keyWithId(source, id), 'The ring has the key')));
    logger.info({ id }, 'this host uses a new secrets.key');
  }

  async #fetchRing(id: string): Promise<KeyRing> {
    const { config, ask } = this.#options;
    const others = keyHolders(config).filter((host) => host !== config.host);
    const rings = await Promise.all(
      others.map((host) => ask(host, keyMethods.secretsKeys, undefined).catch(ignoreProblem)),
    );
    const found = rings.find((ring) => keyWithId(ring ?? undefined, id) !== undefined);
    if (found) return found;
    const next = `Start another node, or restore the file. If it is lost, ${REPLACEMENT_COMMAND} makes a new one`;
    throw temporaryProblem(
      'KeyMissing',
      `Cannot get secrets.key for ${config.host}: no host that answers has it. ${next}.`,
    );
  }

  /** Problem('KeysNotWritten'), and whatever `change` throws. */
  #changeFiles<T>(change: () => Promise<T>): Promise<T> {
    const { config, onChanged } = this.#options;
    return this.#files.run(async () => {
      try {
        return await change();
      } catch (cause) {
        if (isProblem(cause)) throw cause;
        const message = `Cannot change the keys of ${config.host}: ${messageOf(cause)}. Check its disk and permissions.`;
        throw new Problem('KeysNotWritten', message, { cause });
      } finally {
        onChanged();
      }
    });
  }

  #hostHandlers(): readonly RequestHandler[] {
    const { dataFolder, peekRegister } = this.#options;
    const changing = <Q>(method: Method<Q, void>, change: (folder: string, request: Q) => Promise<void>) =>
      handler(method, (request) => this.#changeFiles(() => change(dataFolder, request)));
    return [
      handler(keyMethods.secretsKeys, () => ownSecretsRing(dataFolder) ?? null),
      handler(keyMethods.follow, () => this.#follow()),
      changing(keyMethods.stageKeys, async (folder, { secrets, heartbeat }) => {
        if (secrets !== undefined && this.#holdsKey) {
          mustAllowNewKey(ownSecretsRing(folder), await peekRegister());
          await stageSecretsKey(folder, secrets);
        }
        if (heartbeat !== undefined) await stageHeartbeatKey(folder, heartbeat);
      }),
      changing(keyMethods.installCertificate, installHostCertificate),
      changing(keyMethods.installAdministration, installAdministration),
      changing(keyMethods.installClientCertificate, installClientCertificate),
    ];
  }

  #commandHandlers(): readonly RequestHandler[] {
    const { config, ask, clock } = this.#options;
    return [
      handler(introduceSecretsKeyMethod, () => introduceSecretsKey(this.#options)),
      handler(credentialMethods.replace, (credentials, { onProgress }: Call) =>
        this.#replacements.run(() => replaceCredentials(this.#options, credentials, onProgress)),
      ),
      handler(credentialMethods.issueClientCertificate, async ({ authority, names, hosts }) => {
        const request = { name: config.clusteredMailboxServer.name, role: 'clients', alternativeNames: names } as const;
        const identity = await issueCertificate(authority, request, clock.wallMs());
        for (const host of hosts) await ask(host, keyMethods.installClientCertificate, identity);
      }),
    ];
  }
}
