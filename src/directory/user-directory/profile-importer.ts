/** Copies the profiles of directory users (mail/profile.ts) into their mailboxes, one user at a time. */
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { call, type ResponseOf } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { profileMethods } from '../../copy-api/recipients/profile-methods.ts';
import { describePhoto, type ProfileTexts, profileFields } from '../../mail/profile.ts';
import type { ImportingMailbox } from '../../store/recipients/profiles/profiles.ts';

export interface ProfileEntry {
  readonly identity: string | undefined;
  /** None is empty. */
  readonly texts: ProfileTexts;
  readonly isHidden: boolean;
  /** Changes with the entry. Empty if the directory shows no such value. */
  readonly version: string;
  /** The best one comes first. */
  readPhotos(): Promise<readonly Buffer[]>;
}

/** Undefined if no user has the address. Throws the Problems of UserDirectory. */
export type ProfileSource = (address: string) => Promise<ProfileEntry | undefined>;

export class ProfileImporter {
  /** The mailboxes that the last run has compared. */
  mailboxes = 0;
  readonly #logger: Logger;
  /** By mailbox GUID: its entry when the photo was last read. Until that changes, the photo is not read again. */
  readonly #seen = new BoundedMap<string, { version: string; photoTag: string | undefined }>(
    directoryLimits.rememberedPhotos,
  );

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** A storage group that does not respond is left for the next run. Problem('DirectoryAway') */
  async run(finders: readonly CopyFinder[], source: ProfileSource): Promise<void> {
    this.mailboxes = 0;
    for (const finder of finders.slice())
      for (let afterId: number | null = 0; afterId !== null;) {
        const page: ResponseOf<typeof profileMethods.importing> | undefined = await tryActive(
          finder,
          profileMethods.importing,
          { afterId },
        );
        for (const mailbox of page?.mailboxes ?? [])
          await this.#importOne(finder, mailbox, source).catch((error: unknown) => {
            if (!isProblem(error) || error.code === 'DirectoryAway') throw error;
            this.#warn(mailbox.address, error.message);
          });
        this.mailboxes += page?.mailboxes.length ?? 0;
        afterId = page?.next ?? null;
      }
  }

  async #importOne(finder: CopyFinder, { imported = {}, ...mailbox }: ImportingMailbox, source: ProfileSource) {
    const entry = await source(mailbox.address);
    if (entry === undefined || (mailbox.identity !== null && mailbox.identity !== entry.identity)) return;
    const seen = this.#seen.get(mailbox.guid);
    const isSeen = entry.version !== '' && seen?.version === entry.version && seen.photoTag === imported.photoTag;
    const { photo, photoTag } = (isSeen ? undefined : await this.#readPhoto(mailbox, entry)) ?? {
      photo: undefined,
      photoTag: imported.photoTag,
    };
    const found = { ...entry.texts, photoTag, isHidden: entry.isHidden || undefined } as const;
    if (
      [...profileFields, 'photoTag', 'isHidden'].every(
        (name) => Reflect.get(found, name) === Reflect.get(imported, name),
      )
    )
      return;
    const copy = finder.active();
    if (copy !== undefined) await call(copy.rpc, profileMethods.import, { mailbox, found, photo });
  }

  /** Undefined if it cannot be read now. An unusable photo counts as none. */
  async #readPhoto({ guid, address }: Pick<ImportingMailbox, 'guid' | 'address'>, entry: ProfileEntry) {
    const photos = await entry.readPhotos().catch((error: unknown) => {
      if (!isProblem(error)) throw error;
      this.#warn(address, error.message);
    });
    if (photos === undefined) return undefined;
    const described = photos.map(describePhoto);
    const usable = described.find((each) => typeof each !== 'string');
    const [fault] = described;
    if (usable === undefined && typeof fault === 'string') this.#warn(address, `Cannot use the photo: ${fault}.`);
    this.#seen.set(guid, { version: entry.version, photoTag: usable?.tag });
    return { photo: (usable && photos[described.indexOf(usable)]?.toString('base64')) ?? '', photoTag: usable?.tag };
  }

  #warn(address: string, problem: string): void {
    this.#logger.warn({ address, problem }, 'directory: a profile is incomplete');
  }
}
