/**
 * Merges the storage groups' settings. In the data of 0.2.0 each has its own, and a fault may have left them different.
 */

export interface Setting {
  readonly name: string;
  readonly value: string;
}

export interface Merged {
  readonly settings: readonly Setting[];
  /** Messages for the administrator. They contain no secrets. */
  readonly differences: readonly string[];
}

/**
 * The union of all storage groups' settings. In a conflict the first value wins, because commands updated the storage
 * groups in this order.
 */
export function mergeSettings(groups: ReadonlyMap<string, readonly Setting[]>): Merged {
  const all = [...groups].flatMap(([group, settings]) => settings.map((setting) => ({ group, ...setting })));
  const settings: Setting[] = [];
  const differences: string[] = [];
  for (const [name, [first, ...others]] of Map.groupBy(all, (each) => each.name)) {
    if (first === undefined) continue;
    settings.push({ name, value: first.value });
    const same = [first, ...others.filter(({ value }) => value === first.value)].map(({ group }) => group);
    const rest = [...groups.keys()].filter((group) => !same.includes(group));
    if (rest.length > 0)
      differences.push(
        `${titleOf(name)} was missing or different in ${rest.join(', ')}. ` +
          `All storage groups now use the one from ${first.group}.`,
      );
  }
  return { settings, differences };
}

const TITLES: Readonly<Record<string, string>> = {
  connector: 'Send connector',
  dkim: 'DKIM key',
  held: 'The suspension of queue',
  people: 'The LDAP directory',
  times: 'The setting of the timeouts for outgoing mail',
};

function titleOf(name: string): string {
  const [kind = '', ...rest] = name.split('/');
  return [TITLES[kind] ?? kind, ...rest].join(' ');
}
