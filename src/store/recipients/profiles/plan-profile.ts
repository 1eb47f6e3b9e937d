/** Plans the changes to a mailbox's profile. */
import { assert } from '../../../base/assert.ts';
import { type DirectoryProfile, describePhoto, type ProfileTexts, textsFrom } from '../../../mail/profile.ts';
import type { Fact } from '../../facts.ts';
import { planMailboxSettings } from '../../mailbox-settings/plan-settings.ts';
import type { PlanContext } from '../../plan-context.ts';

export interface ProfileChange {
  readonly texts?: ProfileTexts | undefined;
  /** In Base64. '' removes the photo. */
  readonly photo?: string | undefined;
  readonly imported?: DirectoryProfile | undefined;
}

/** Returns no facts if nothing changes. */
export function planProfile({ queries }: PlanContext, mailboxId: number, change: ProfileChange): readonly Fact[] {
  const before = queries.profiles.of(mailboxId);
  const bytes = Buffer.from(change.photo ?? '', 'base64');
  const kept = change.photo === undefined ? before.profile?.photo : undefined;
  const photo = bytes.length === 0 ? kept : describePhoto(bytes);
  assert(typeof photo !== 'string', 'The sender has checked the photo');
  const texts = textsFrom((field) => (change.texts?.[field] ?? before.profile?.[field]) || undefined);
  const json = JSON.stringify({
    profile: unlessEmpty({ ...texts, photo }),
    imported: unlessEmpty(change.imported ?? before.imported),
  });
  if (json === JSON.stringify(before)) return [];
  return [{ type: 'ProfileSet', mailboxId, json, photo: photo?.tag === before.profile?.photo?.tag ? null : bytes }];
}

export interface ProfileImport {
  readonly found: DirectoryProfile;
  /** The photo that `found` names, or ''. If it is absent, the photo waits for a later import. */
  readonly photo?: string | undefined;
}

/**
 * Takes over what has changed in the user directory since the last import, so that the latest change of each field
 * wins, wherever it was made.
 */
export function planImport(state: PlanContext, mailboxId: number, { found, photo }: ProfileImport): readonly Fact[] {
  const before = state.queries.profiles.of(mailboxId).imported ?? {};
  const texts = textsFrom((field) => (found[field] === before[field] ? undefined : (found[field] ?? '')));
  const photoTag = photo === undefined ? before.photoTag : found.photoTag;
  const imported = { ...textsFrom((field) => found[field]), photoTag, isHidden: found.isHidden };
  const settings = { ...state.queries.settings.of(mailboxId), isHidden: found.isHidden ?? null };
  return [
    // First, so that a failover in between neither shows a hidden user's profile nor forgets the change.
    ...(found.isHidden === before.isHidden ? [] : planMailboxSettings(state, mailboxId, settings)),
    ...planProfile(state, mailboxId, { texts, photo: photoTag === before.photoTag ? undefined : photo, imported }),
  ];
}

function unlessEmpty(values: object = {}): object | undefined {
  return Object.values(values).some((value) => value !== undefined) ? values : undefined;
}
