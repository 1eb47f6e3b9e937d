/** A hub's spam filter and sender checks for scenarios. Words in a message say what they find. */
import { printSpamStatus } from '../../src/mail/transit/spam-status.ts';
import type { HubOptions } from '../../src/transport/hub.ts';

/** The message fails a DMARC policy of `quarantine`. */
export const FORGED = 'forged';

export const filterByWords: Pick<HubOptions, 'checks' | 'spamFilter'> = {
  checks: {
    check: async ({ bytes }) => {
      const isVerified = !bytes.includes(FORGED);
      const author = { domain: 'far.test', isVerified, dmarcAction: isVerified ? undefined : 'quarantine' } as const;
      return { bytes, results: undefined, author };
    },
  },
  spamFilter: {
    judge: async ({ bytes }) => {
      const [isSpam, virus] = [bytes.includes('spam'), bytes.includes('virus') ? 'Test.Virus' : undefined];
      const tests = [{ name: 'BAYES_SPAM', score: 5 }];
      const status = printSpamStatus({ isSpam, score: isSpam ? 9 : 0, required: 6, tests, virus });
      const quarantine = { type: virus === undefined ? 'HighConfSpam' : 'Malware', reason: '' } as const;
      return { kind: 'judged', status, ...((isSpam || virus !== undefined) && { quarantine }) };
    },
  },
};
