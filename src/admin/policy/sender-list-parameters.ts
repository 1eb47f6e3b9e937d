/** Exchange's parameters for the sender lists, such as -BlockedDomains: one for each list and kind of entry. */
import { Problem } from '../../base/problem.ts';
import { type EntryKind, entryKinds, kindOfEntry, type ListEdit, listNames } from '../../mail/policy/sender-lists.ts';
import { readPastedEntries } from './pasted-entries.ts';

const listTitles = { blocked: 'Blocked', allowed: 'Allowed' };
const kindTitles: Readonly<Record<EntryKind, string>> = {
  Senders: 'mail addresses',
  Domains: 'domains, without their subdomains',
  DomainsAndSubdomains: 'domains, with their subdomains',
  IPRanges: 'IP addresses, networks and ranges',
};

export const listProperties = listNames.flatMap((list) =>
  entryKinds.map((kind) => ({
    list,
    kind,
    name: `${listTitles[list]}${kind}`,
    description: `${listTitles[list]} ${kindTitles[kind]}.`,
  })),
);
type ListProperty = (typeof listProperties)[number];

/** `items` is a new list, `none`, or `@{add=…; remove=…}`. Problem('ListInvalid' | 'ParameterInvalid') */
export async function editsOf(property: ListProperty, items: readonly string[]): Promise<readonly ListEdit[]> {
  const { list, kind, name } = property;
  const text = items.join(',').trim();
  const [, changes] = /^@\{(.*)\}$/s.exec(text) ?? [];
  if (changes === undefined)
    return [{ list, clear: kind, add: /^none$/i.test(text) ? [] : await entriesOf(property, text) }];
  const parts = changes.split(';').filter((part) => part.trim() !== '');
  if (parts.length > 2) throw invalid(name, 'it has more than two parts. Separate entries by commas');
  const edits = parts.map(async (part) => {
    const [, verb, values = ''] = /^(add|remove)\s*=(.*)$/is.exec(part.trim()) ?? [];
    if (verb === undefined) throw invalid(name, 'a change is written as @{add=…; remove=…}');
    return { list, [verb.toLowerCase()]: await entriesOf(property, values) };
  });
  return await Promise.all(edits);
}

async function entriesOf({ list, kind, name }: ListProperty, text: string): Promise<readonly string[]> {
  const { entries } = await readPastedEntries(text);
  if (entries.length === 0) throw invalid(name, 'it is empty. To clear the list, give none');
  return entries.map((entry) => {
    const found = kindOfEntry(entry);
    if (found === kind) return entry;
    if (found === 'Domains' && kind === 'DomainsAndSubdomains') return `*.${entry}`;
    throw invalid(name, `${entry} belongs in -${listTitles[list]}${found}. -Block and -Allow add entries of any kind`);
  });
}

function invalid(name: string, state: string): Problem {
  return new Problem('ParameterInvalid', `Cannot read -${name}: ${state}.`);
}
