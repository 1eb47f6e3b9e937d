/** By which names a command finds a mailbox. The copy that looks for it and the host that asks must agree on them. */

interface Named {
  readonly guid: string;
  readonly address: string;
  readonly displayName: string;
}

/** Its address, alias, display name and GUID, each as `foldedName` has it. */
export function namesOf({ address, displayName, guid }: Named): readonly string[] {
  return [address, aliasOf(address), displayName, guid].map(foldedName);
}

/** Blanks cannot be counted in a table. */
export function foldedName(text: string): string {
  return text.normalize('NFC').toLowerCase().replace(/\s+/g, ' ').trim();
}

export function aliasOf(address: string): string {
  return address.slice(0, Math.max(0, address.lastIndexOf('@')));
}
