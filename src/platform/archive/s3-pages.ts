/** The pages of S3's two lists: ListObjectsV2 and ListObjectVersions. Only `IsTruncated` marks the last one. */
import { MAX_EMPTY_PAGES } from './limits.ts';
import type { S3Bucket, S3Request } from './s3-bucket.ts';
import { readXml, textOf, type XmlElement } from './s3-xml.ts';

export type Query = NonNullable<S3Request['query']>;

interface ListKind {
  readonly root: string;
  readonly query: Query;
  /** Maps each query parameter that continues the listing to the element of a page that holds its value. */
  readonly markers: Readonly<Record<string, string>>;
}

export const OBJECTS: ListKind = {
  root: 'ListBucketResult',
  query: { 'list-type': '2' },
  markers: { 'continuation-token': 'NextContinuationToken' },
};

export const VERSIONS: ListKind = {
  root: 'ListVersionsResult',
  query: { versions: true },
  markers: { 'key-marker': 'NextKeyMarker', 'version-id-marker': 'NextVersionIdMarker' },
};

const ENTRIES = new Set(['Contents', 'CommonPrefixes', 'Version', 'DeleteMarker']);

/** A page before the last may be short, or empty. `action` completes "Cannot …". */
export async function* pagesOf(
  bucket: S3Bucket,
  kind: ListKind,
  action: string,
  query: Query,
): AsyncIterable<XmlElement> {
  const seen = new Set<string>();
  for (let markers = {}, emptyPages = 0; ;) {
    const paged = { ...kind.query, ...query, ...markers };
    const reply = await bucket.send({ action, method: 'GET', query: paged, xmlRoot: kind.root });
    const page = reply.status === 200 ? readXml(reply.body, kind.root) : undefined;
    if (page === undefined) throw bucket.refused(action, reply);
    yield page;
    if (textOf(page, 'IsTruncated') !== 'true') return;
    markers = Object.fromEntries(Object.entries(kind.markers).map(([name, element]) => [name, textOf(page, element)]));
    const token = Object.values(markers).join('');
    emptyPages = page.children.some(({ name }) => ENTRIES.has(name)) ? 0 : emptyPages + 1;
    if (token === '' || seen.has(token) || emptyPages > MAX_EMPTY_PAGES)
      throw bucket.problem('archive-unreachable', action, 'returns a list that cannot be continued. Check the server.');
    seen.add(token);
  }
}
