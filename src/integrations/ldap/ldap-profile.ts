/** Reads a user's profile (mail/profile.ts) from an entry of Active Directory or inetOrgPerson. */
import type { Entry } from 'ldapts';
import type { ProfileEntry } from '../../directory/user-directory/profile-importer.ts';
import { MAX_PROFILE_CHARACTERS } from '../../mail/limits.ts';
import { type ProfileField, profileLine, textsFrom } from '../../mail/profile.ts';
import { identityOf, valuesOf } from './ldap-entries.ts';

/** The first attribute with a value counts. A directory may keep the home number from colleagues, so it is left out. */
const TEXT_ATTRIBUTES: Readonly<Record<ProfileField, readonly string[]>> = {
  title: ['title'],
  department: ['department', 'departmentNumber', 'ou'],
  company: ['company', 'o'],
  office: ['physicalDeliveryOfficeName', 'roomNumber'],
  phone: ['telephoneNumber'],
  mobilePhone: ['mobile'],
  homePhone: [],
  fax: ['facsimileTelephoneNumber'],
};
const HIDDEN_ATTRIBUTE = 'msExchHideFromAddressLists';
const VERSION_ATTRIBUTES = ['entryCSN', 'uSNChanged', 'modifyTimestamp'];

export const profileAttributes = [...Object.values(TEXT_ATTRIBUTES).flat(), HIDDEN_ATTRIBUTE, ...VERSION_ATTRIBUTES];
export const photoAttributes = ['thumbnailPhoto', 'jpegPhoto'];

export function profileIn(entry: Entry): Omit<ProfileEntry, 'readPhotos'> {
  const all = (names: readonly string[]) => names.flatMap((name) => valuesOf(entry, name));
  const cut = (text: string) => profileLine(text).slice(0, MAX_PROFILE_CHARACTERS).toWellFormed();
  return {
    identity: identityOf(entry),
    texts: textsFrom((field) => all(TEXT_ATTRIBUTES[field]).map(cut).find(Boolean)),
    isHidden: all([HIDDEN_ATTRIBUTE]).some((value) => value.toUpperCase() === 'TRUE'),
    version: all(VERSION_ATTRIBUTES).join(),
  };
}

export function photosIn(entry: Entry | undefined): readonly Buffer[] {
  return photoAttributes.flatMap((name) => [entry?.[name]].flat().filter((value) => Buffer.isBuffer(value)));
}
