/**
 * cluster.json marks a folder as Holdfast's. It is written first as not formed, and last as formed. So a folder whose
 * forming was interrupted is known to hold nothing of value, and a folder without the file is never touched.
 */
import { existsSync, readFileSync } from 'node:fs';
import * as v from 'valibot';
import { messageOf, Problem } from '../../base/problem.ts';
import { MAX_NODES } from '../../cluster/limits.ts';
import { replaceFile } from '../disk/synced-files.ts';
import { clusterFiles } from './cluster-files.ts';
import { fieldError, readFields } from './field-error.ts';
import { fields } from './written-values.ts';

const markerSchema = fields({
  format: v.literal(1),
  what: v.literal('holdfast cluster'),
  clusterId: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)),
  clusterName: v.string(),
  formed: v.boolean(),
  mode: v.picklist(['sync', 'sync-strict', 'async']),
  /** Clusters formed before there was a choice have a share. */
  witness: v.optional(v.picklist(['share', 'process', 'none', 'disk', 'etcd']), 'share'),
  /** Set if the demo runs an etcd beside its hosts. */
  etcdPort: v.exactOptional(v.pipe(v.number(), v.safeInteger(), v.minValue(1), v.maxValue(65_534))),
  basePort: v.pipe(v.number(), v.safeInteger(), v.minValue(0), v.maxValue(65_535)),
  hosts: v.pipe(
    v.array(v.pipe(v.string(), v.regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/))),
    v.minLength(1),
    v.maxLength(MAX_NODES),
  ),
});

export type ClusterMarker = v.InferOutput<typeof markerSchema>;

/** Undefined where there is none. Problem('MarkerInvalid' | 'MarkerUnreadable') */
export function readMarker(folder: string): ClusterMarker | undefined {
  const path = clusterFiles.marker(folder);
  if (!existsSync(path)) return undefined;
  let value: unknown;
  try {
    value = JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    throw new Problem(
      'MarkerUnreadable',
      `Cannot use the data folder ${folder}: ${path} cannot be read (${messageOf(error)}). Restore it, or use another folder with --data.`,
      { cause: error },
    );
  }
  const result = readFields(markerSchema, value);
  if (result.success) return result.output;
  throw new Problem(
    'MarkerInvalid',
    `Cannot use the data folder ${folder}: ${path} is not of this version of Holdfast (${fieldError(result.issues)}). Use another folder with --data.`,
  );
}

export function writeMarker(folder: string, marker: ClusterMarker): void {
  replaceFile(clusterFiles.marker(folder), `${JSON.stringify(marker, null, 2)}\n`);
}
