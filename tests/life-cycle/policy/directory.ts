/** The LDAP server. Its administrator keeps each entry in step with its mailbox, and never reuses an alias. */
import type { DirectoryUser, UserDirectory } from '../../../src/directory/user-directory/user-directory.ts';
import type { Operation } from '../dice.ts';
import type { Model } from '../model.ts';
import { CUSTOMERS } from '../world/names.ts';

export function directoryOf(model: Model): UserDirectory {
  const find = (wanted: string): DirectoryUser | undefined => {
    const entries = model.mailboxes.flatMap(({ label, address, directoryAlias }) =>
      directoryAlias === undefined ? [] : { id: label, addresses: [address, directoryAlias], displayName: label },
    );
    return entries.find(({ addresses }) => addresses.includes(wanted));
  };
  const accountOf = (address: string) => {
    const { label: id = '', guid: identity, addresses = [], directoryState, password } = model.ownerOf(address) ?? {};
    return { person: { id, identity, addresses, displayName: '' }, directoryState, password };
  };
  const enabled = (address: string) => {
    const { person, directoryState } = accountOf(address);
    return directoryState === 'enabled' ? person : undefined;
  };
  return {
    resolve: async (address) => {
      const person = find(address);
      return person && { kind: 'person', person };
    },
    ownerOf: async (address) => {
      const account = accountOf(address);
      const person = account.directoryState === undefined ? find(address) : account.person;
      return person && { identity: person.identity, person };
    },
    verify: async ({ address }, password) =>
      accountOf(address).directoryState && ((password === accountOf(address).password && enabled(address)) || 'wrong'),
    findEnabled: async ({ address }) => enabled(address),
    isDisabled: async (identity) =>
      model.isDirectoryAway
        ? undefined
        : model.live.find(({ guid }) => guid === identity)?.directoryState !== 'enabled',
  };
}

export const addDirectoryAlias: Operation = {
  weight: 4,
  changesOnlyPolicy: true,
  draw: (dice, { mailboxes }) => {
    const drawn = dice.recipient(mailboxes.filter(({ directoryAlias }) => directoryAlias === undefined));
    if (drawn === undefined) return undefined;
    const { address, domain } = drawn;
    const alias = `ldap-${dice.serial()}@${dice.chance(60) ? domain : dice.oneOf(CUSTOMERS)}`;
    return async ({ model, transcript }) => {
      const mailbox = model.ownerOf(address);
      if (mailbox?.kind !== 'mailbox' || mailbox.directoryAlias !== undefined) return;
      transcript.push(`The LDAP directory gives ${address} the alias ${alias}`);
      mailbox.directoryAlias = alias;
    };
  },
};
