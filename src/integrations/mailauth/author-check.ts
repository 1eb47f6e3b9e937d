/** Derives from mailauth's results whether the From domain is genuine, and what its DMARC policy asks for if not. */
import type { AuthenticateResult, DMARCResult } from 'mailauth';
import { isRelatedDomain } from '../../mail/domains.ts';
import type { AuthorCheck } from '../../transport/policy/sender-filter.ts';

/** Otherwise a forger would escape DMARC with a second From domain or an oversized header. */
export const UNCHECKABLE: AuthorCheck = { domain: '', isVerified: false, dmarcAction: 'quarantine' };

/** A policy for only a sample is still being tested, so the next weaker one applies (RFC 7489 6.6.4). */
const SAMPLED = /;\s*pct\s*=\s*\d{1,2}\s*(;|$)/i;

export function authorCheckOf({ dmarc, spf, dkim }: AuthenticateResult): AuthorCheck {
  if (!dmarc) return UNCHECKABLE;
  const domain = String(dmarc.status.header?.['from'] ?? '');
  const { result } = dmarc.status;
  if (result === 'fail') {
    const action = actionOf(dmarc);
    // mailauth also reports a failure if a lookup that could have proved the domain has timed out.
    const isUnsure =
      (spf !== false && spf.status.result === 'temperror' && isRelatedDomain([domain], spf.domain)) ||
      dkim.results.some(({ status }) => status.result === 'temperror' && status.aligned);
    return { domain, isVerified: false, dmarcAction: action && isUnsure ? 'quarantine' : action };
  }
  if (result !== 'none') return { domain, isVerified: result === 'pass' };
  // Without a DMARC record, relaxed alignment applies.
  const hasSpf = spf !== false && spf.status.result === 'pass' && isRelatedDomain([domain], spf.domain);
  return {
    domain,
    isVerified: hasSpf || dkim.results.some(({ status }) => status.result === 'pass' && status.aligned),
  };
}

/** For t=y mailauth has already weakened the policy. Domains add pct=0 to say the same to older receivers. */
function actionOf({ policy, testMode, rr = '' }: DMARCResult): AuthorCheck['dmarcAction'] {
  if (!testMode && SAMPLED.test(rr)) return policy === 'reject' ? 'quarantine' : undefined;
  return policy === 'reject' || policy === 'quarantine' ? policy : undefined;
}
