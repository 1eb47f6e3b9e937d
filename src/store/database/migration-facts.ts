/**
 * The record that takes a step of migrations.ts. Part of the table of facts.ts, whose rules hold here too: numbers and
 * bytes stay as they are for ever.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { missingMigrations } from './migrations.ts';

export interface SchemaMigrated {
  readonly type: 'SchemaMigrated';
  readonly version: number;
}

export const migrationKinds = {
  SchemaMigrated: {
    kind: 90,
    level: neededLevel.migrations,
    write(writer: ByteWriter, fact: SchemaMigrated): void {
      writer.varint(fact.version);
    },
    read: (reader: ByteReader): SchemaMigrated => ({ type: 'SchemaMigrated', version: reader.varint() }),
  },
};

/** What brings a database of this schema version up to a format level. */
export function planMigrations(schemaVersion: number, formatLevel: number): readonly SchemaMigrated[] {
  return missingMigrations(schemaVersion, formatLevel).map(({ version }) => ({ type: 'SchemaMigrated', version }));
}
