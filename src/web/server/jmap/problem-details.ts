/** Turns the failure of a JMAP request into an HTTP status and problem details (RFC 7807). */
import { isProblem } from '../../../base/problem.ts';
import { ownValue } from '../../../jmap/core/json.ts';
import { RequestError } from '../../../jmap/front/request.ts';

const statusByCode = {
  RequestInvalid: 400,
  Unauthorized: 401,
  JmapDisabled: 403,
  NotPermitted: 403,
  NotFound: 404,
  AccountNotFound: 404,
  BlobNotFound: 404,
  BodyNotFound: 404,
  TooManyRequests: 429,
  UploadLost: 503,
};
const statusByLimit = { maxSizeUpload: 413, maxConcurrentRequests: 429, maxConcurrentUpload: 429 };

export function problemDetails(error: unknown): { type: string; status: number; detail: string; limit?: string } {
  if (error instanceof RequestError) {
    const { type, limit, message: detail } = error;
    return { type, status: ownValue(statusByLimit, limit ?? '') ?? 400, detail, ...(limit && { limit }) };
  }
  const type = 'about:blank';
  if (isProblem(error)) {
    const status = ownValue(statusByCode, error.code);
    if (status !== undefined) return { type, status, detail: error.message };
    // The messages of other Problems name hosts and copies, and go to the log.
    if (error.temporary && error.code !== 'Internal')
      return { type, status: 503, detail: 'Cannot reach the mailbox at the moment. Try again in a few seconds.' };
  }
  return {
    type,
    status: 500,
    detail: "Cannot answer: an internal error occurred. Ask an administrator to check the server's log.",
  };
}
