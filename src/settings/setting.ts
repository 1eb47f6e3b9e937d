/**
 * A setting is one declarative value. Its type, default and stored-value check are derived here, and its parameter,
 * form field, column and reference entry in admin/setting-parameters.ts.
 */
import * as v from 'valibot';
import { count, list, text } from '../base/wire/schemas.ts';

/** The value of a limit that does not apply. */
export const UNLIMITED = Number.MAX_SAFE_INTEGER;
export const MAX_LISTED_ADDRESSES = 100;

interface Stored {
  truth: boolean;
  /** Written as one of two words. */
  choice: boolean;
  count: number;
  /** Bytes. */
  size: number;
  /** Milliseconds. */
  duration: number;
  /** These three may be written `default`, the first two `unlimited`. */
  countLimit: number;
  sizeLimit: number;
  days: number;
  /** Milliseconds. It may be written `default` or `unlimited`. */
  ageLimit: number;
  /** '' is written `none`. */
  url: string;
  /** The same for people, so it may have a path. */
  link: string;
  /** And networks. */
  addresses: readonly string[];
  /** Single addresses. */
  hosts: readonly string[];
  /** Addresses, perhaps with a port. */
  servers: readonly string[];
  /** In lower case and ASCII; '' is written `none`. */
  hostName: string;
  /** One of its `words`. */
  word: string;
}
export type SettingKind = keyof Stored;

export interface Setting {
  /** The name of its parameter and its column. */
  readonly name: string;
  readonly kind: SettingKind;
  readonly description: string;
  /** The format level from which on it may be set. */
  readonly level: number;
  /** Absent: it has no value until it is set. */
  readonly byDefault?: Stored[SettingKind];
  /** Applies to a count, a size or a duration. */
  readonly least?: number;
  readonly most?: number;
  /** The values of a `word`. For a `choice`, the names of false and true. */
  readonly words?: readonly [string, ...string[]];
}

/** By the names under which they are stored. These never change. */
export type Settings = Readonly<Record<string, Setting>>;
export type ValuesOf<S extends Settings> = { readonly [K in keyof S]: Stored[S[K]['kind']] };
/** What is left out stays; null takes a setting back. */
export type ChangeOf<S extends Settings> = { readonly [K in keyof S]?: ValuesOf<S>[K] | null | undefined };

export function defaultsOf<S extends Readonly<Record<string, Setting & Required<Pick<Setting, 'byDefault'>>>>>(
  settings: S,
): ValuesOf<S> {
  return mapSettings(settings, ({ byDefault }) => byDefault) as ValuesOf<S>;
}

const words = text(512);
const addressList = list(words, MAX_LISTED_ADDRESSES);
const schemas: Partial<Record<SettingKind, v.GenericSchema>> = {
  truth: v.boolean(),
  choice: v.boolean(),
  url: words,
  link: words,
  hostName: words,
  word: words,
  addresses: addressList,
  hosts: addressList,
  servers: addressList,
};

/** Entries for the schema of an object that holds some of them. */
export function storedEntries<S extends Settings>(settings: S) {
  const entries = mapSettings(settings, ({ kind }) => v.nullish(schemas[kind] ?? count));
  return entries as unknown as { [K in keyof S]: v.OptionalSchema<v.GenericSchema<ValuesOf<S>[K] | null>, undefined> };
}

function mapSettings<T>(settings: Settings, map: (setting: Setting) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(settings).map(([key, setting]) => [key, map(setting)]));
}
