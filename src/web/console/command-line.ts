/** A command as it is typed in a shell, for people to copy. */
import { shellWord } from '../../base/text/shell-word.ts';

export type Given = Readonly<Record<string, unknown>>;

type Properties = Readonly<Record<string, { readonly type?: string; readonly default?: unknown }>>;

/** Quotes the words that a shell would interpret. Passwords are left for the administrator to type. */
export function commandLine(command: string, given: Given, properties: Properties = {}): string {
  const words = Object.entries(given).flatMap(([name, value]) => {
    // A switch has a default. The shell refuses any other boolean without its value.
    const needsValue = properties[name] !== undefined && properties[name].default === undefined;
    if (typeof value === 'boolean') return [value && !needsValue ? `-${name}` : `-${name}:${value}`];
    if (typeof value === 'number' && value >= 0) return [`-${name}`, String(value)];
    // The path of a webhook is its password.
    if (/password|secret/i.test(name) || (name === 'Webhook' && value !== 'none')) return [`-${name}`, '…'];
    const text = Array.isArray(value) ? value.join(',') : String(value);
    // A value that begins with a hyphen would be read as a parameter name.
    return text.startsWith('-') || text === '' ? [shellWord(`-${name}:${text}`)] : [`-${name}`, shellWord(text)];
  });
  return ['holdfast', command, ...words].join(' ');
}
