/** Below format level 7 each storage group has its own settings, and a fault may have left them different. */

export interface Setting {
  readonly name: string;
  readonly value: string;
}

export interface Merged {
  readonly settings: readonly Setting[];
  /** For an administrator, and without a secret. */
  readonly differences: readonly string[];
}

/** Everything that any of them has. Of two values the first one counts: commands went through them in this order. */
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
        `${titleOf(name)} was missing or different in ${rest.join(', ')}. All now have that of ${first.group}.`,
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
