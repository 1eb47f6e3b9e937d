/** Says in plain words what rspamd's common symbols mean. The webmail has its own texts for these signs. */

/** The first pattern that matches counts. */
const SIGNS = {
  learned: [/^(BAYES_SPAM|NEURAL_SPAM)/, 'it resembles mail that was marked as spam'],
  known: [/FUZZY_(DENIED|PROB)$|^GTUBE$/, 'it matches known spam'],
  phishing: [/PHISH/, 'a link looks like phishing'],
  listedLink: [/SURBL|URIBL|^DBL_/, 'it names a domain that is known for spam'],
  listedServer: [/^RBL_|^RECEIVED_(SPAMHAUS|BLOCKLISTDE)/, 'it came through a server that is known for spam'],
  unnamedServer: [/^HFILTER_(HOSTNAME|HELO)|^RDNS_NONE$/, 'the sending server has no proper name'],
  unverified: [
    /^(HFILTER_FROMHOST|R_SPF_(SOFT)?FAIL|R_DKIM_REJECT|DMARC_POLICY_|ARC_REJECT|AUTH_NA|VIOLATED_DIRECT_SPF|BLACKLIST_(SPF|DKIM|DMARC))/,
    "the sender's domain does not confirm that it has sent the message",
  ],
  disguised: [
    /^(FORGED_SENDER|SPOOF_|FROM_NEQ_DISPLAY_NAME|FREEMAIL_REPLYTO_NEQ)/,
    "the sender's name or addresses do not fit together",
  ],
  attachment: [/^MIME_(BAD_|DOUBLE_BAD_|ARCHIVE_IN|ENCRYPTED_ARCHIVE|OBFUSCATED)|_MACRO$/, 'an attachment looks risky'],
  subject: [/^SUBJ(ECT)?_(ALL_CAPS|HAS_|ENDS_)|^(MISSING|EMPTY)_SUBJECT$/, 'the subject is missing or looks like spam'],
  hidden: [/^(ZERO_FONT|MANY_INVISIBLE_PARTS|R_WHITE_ON_WHITE|R_MIXED_CHARSET)/, 'it has hidden or disguised text'],
  littleText: [
    /^(HTML_SHORT_LINK_IMG|R_EMPTY_IMAGE|R_SUSPICIOUS_IMAGES|HFILTER_URL_ON)/,
    'it has little besides links or pictures',
  ],
  header: [
    /^(MISSING_|INVALID_|BROKEN_|FORGED_|DATE_IN_|MID_|R_MISSING_CHARSET|MULTIPLE_)|_(INVALID|NEEDS_ENCODING|EXCESS_\w+)$/,
    'its header is incomplete or faulty',
  ],
} as const satisfies Record<string, readonly [RegExp, string]>;

export type SpamSign = keyof typeof SIGNS | 'other';

const KNOWN = Object.keys(SIGNS) as (keyof typeof SIGNS)[];
export const spamSigns: readonly SpamSign[] = [...KNOWN, 'other'];

export function signOf(symbol: string): SpamSign {
  return KNOWN.find((sign) => SIGNS[sign][0].test(symbol)) ?? 'other';
}

export function wordsFor(sign: SpamSign): string {
  return sign === 'other' ? 'other checks have matched' : SIGNS[sign][1];
}
