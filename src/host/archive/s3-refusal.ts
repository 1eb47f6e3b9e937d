/** What a reply of S3 that is no success means for an archive, and what an administrator can do about it. */
import type { StoreProblemCode } from '../../replication/archive/object-store.ts';
import type { HttpReply } from './s3-exchange.ts';
import { readXml, textOf } from './s3-xml.ts';

export interface Refusal {
  readonly status: number;
  /** Such as `NoSuchKey`. Empty if the reply is not S3's. */
  readonly code: string;
  readonly message: string;
  /** The bucket's, if the server names it. */
  readonly region: string;
}

const PASSING = new Set(['RequestTimeout', 'BadDigest', 'IncompleteBody', 'OperationAborted', 'SlowDown']);
/** There is no standard: these are the words of Ceph, MinIO, Garage and Backblaze. */
const FULL = /quota|StorageFull|InsufficientStorage|storage cap exceeded/i;

const ADVICE: Readonly<Record<string, string>> = {
  NoSuchBucket: 'Create the bucket, or check its name.',
  InvalidAccessKeyId: 'Check the access key ID.',
  SignatureDoesNotMatch: 'Check the secret access key.',
  RequestTimeTooSkewed: "Check this machine's clock and the server's.",
  AccessDenied: 'Check that the key may read, write, list and delete there, also versions if the bucket keeps them.',
  InvalidObjectState: 'Restore the object from cold storage, and keep the archive in a class that can be read at once.',
};

export function refusalOf({ status, headers, body }: HttpReply): Refusal {
  const error = readXml(body, 'Error');
  const region = String(headers['x-amz-bucket-region'] ?? textOf(error, 'Region'));
  return {
    status,
    code: textOf(error, 'Code'),
    message: textOf(error, 'Message'),
    region: /^[\w-]{1,64}$/.test(region) ? region : '',
  };
}

/** `ownRegion`: the one that the request was signed for. */
export function judge(refusal: Refusal, ownRegion: string): { code: StoreProblemCode; advice: string } {
  const { status, code, message, region } = refusal;
  if (status === 507 || FULL.test(`${code} ${message}`))
    return { code: 'archive-full', advice: 'Make room there, or raise the quota.' };
  if ((status >= 500 && status !== 501) || status === 408 || status === 429 || PASSING.has(code))
    return { code: 'archive-unreachable', advice: 'If this lasts, check the server.' };
  if (region !== '' && region !== ownRegion)
    return {
      code: 'archive-refused',
      advice: `The bucket is in the region ${region}, not ${ownRegion}: name that one.`,
    };
  if (code === '') return { code: 'archive-refused', advice: 'That is no reply of S3: check the endpoint.' };
  const advice = Object.hasOwn(ADVICE, code) ? ADVICE[code] : undefined;
  return { code: 'archive-refused', advice: advice ?? 'Check the endpoint, the region and the credentials.' };
}
